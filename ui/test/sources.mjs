// Lets a test without a browser call the page's functions.
import { build } from "esbuild";

/** All that these modules below src export, such as "lib/format". */
export async function sources(...modules) {
  const { outputFiles } = await build({
    stdin: {
      contents: modules.map((module) => `export * from "./src/${module}";`).join("\n"),
      resolveDir: new URL("..", import.meta.url).pathname,
    },
    bundle: true,
    format: "esm",
    write: false,
  });
  return import(`data:text/javascript;base64,${Buffer.from(outputFiles[0].contents).toString("base64")}`);
}
