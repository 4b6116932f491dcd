/** The commands that get rid of a metric. A sender chooses its name, and an administrator pastes it into a shell. */

/** A metric, and its owner if the series have several, so that the others keep theirs of the same name. */
export interface Target {
  name: string;
  /** The label that tells the owners apart; empty if there is none. */
  label: string;
  /** Empty for the series of no tenant. */
  owner: string;
}

const shellWord = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;

const literal = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&");

/** A string for both YAML and PromQL. It has only visible ASCII, which no terminal or locale changes and which hides nothing. */
function quoted(text: string): string {
  const escaped = (character: string) => {
    const code = character.codePointAt(0)!.toString(16);
    return code.length > 4 ? `\\U${code.padStart(8, "0")}` : `\\u${code.padStart(4, "0")}`;
  };
  return `"${text.replace(/["\\]/g, "\\$&").replace(/[^ -~]/gu, escaped)}"`;
}

export function selector({ name, label, owner }: Target): string {
  const key = /^[a-zA-Z_]\w*$/.test(label) ? label : quoted(label);
  return `{__name__=${quoted(name)}${label && `, ${key}=${quoted(owner)}`}}`;
}

/** `cluster` is the address at which the page reaches the cluster. */
export function dropCommand({ name, label, owner }: Target, cluster: string): string {
  const sources = label ? `${quoted(label)}, __name__` : "__name__";
  const regex = quoted(literal(label ? `${owner};${name}` : name));
  return `raft-tsdb relabel add --url ${shellWord(cluster)} ${shellWord(`{source_labels: [${sources}], regex: ${regex}, action: drop}`)}`;
}

export const deleteCommand = (target: Target, cluster: string): string =>
  `raft-tsdb delete --url ${shellWord(cluster)} ${shellWord(selector(target))}`;
