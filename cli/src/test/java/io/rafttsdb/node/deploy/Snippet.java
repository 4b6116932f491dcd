package io.rafttsdb.node.deploy;

import com.typesafe.config.ConfigFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** A code block of a Markdown page, or a file that such a block writes with a here-document. */
record Snippet(String language, String text) {

  private static final Pattern CODE_BLOCK =
      Pattern.compile(
          "(?m)^ *(?:```|~~~)(.*)\\n((?s:.*?))^ *(?:```|~~~)|(?<=\\n\\n)(?: {4}.*\\n+)++");
  private static final Pattern HERE_DOCUMENT =
      Pattern.compile("(?m)\\.(\\w+) +<<'?(\\w+)'?\\n((?s:.*?))^\\2$");

  /** Any known key marks a snippet, so that one without the enclosing raft-tsdb is found too. */
  private static final String NODE_KEYS =
      String.join(
          "|", ConfigFactory.parseResources("reference.conf").getObject("raft-tsdb").keySet());

  /** How a block without a declared language begins; the first match counts. */
  private static final List<Map.Entry<String, String>> BEGINNINGS =
      List.of(
          Map.entry("hocon", "(?:raft-tsdb|" + NODE_KEYS + ")[.a-z-]* +[={]"),
          Map.entry("yaml", "- \\w+:|\\w+:(?: +\\S+)? *(?:#.*)?\\n"),
          Map.entry("json", "\\[?\\{\\s*\""),
          Map.entry("xml", "<[a-z?]"),
          Map.entry("fluent-bit", "\\[[A-Z]+]\\n"),
          Map.entry("toml", "\\[+[a-z]"),
          Map.entry("alloy", "[\\w.]+ \"\\w+\" \\{"),
          Map.entry("collectd", "LoadPlugin "),
          Map.entry("env", "[A-Z_]+=\\S*\\n"));

  static List<Snippet> in(String markdown) {
    List<Snippet> snippets = new ArrayList<>();
    for (MatchResult block : CODE_BLOCK.matcher(markdown).results().toList()) {
      boolean isFenced = block.group(1) != null;
      String text = block.group(isFenced ? 2 : 0).stripTrailing().stripIndent() + "\n";
      String declared = isFenced ? block.group(1).strip() : "";
      snippets.add(new Snippet(declared.isEmpty() ? languageOf(text) : declared, text));
      HERE_DOCUMENT
          .matcher(text)
          .results()
          .forEach(file -> snippets.add(new Snippet(file.group(1), file.group(3))));
    }
    return snippets;
  }

  private static String languageOf(String text) {
    return BEGINNINGS.stream()
        .filter(start ->
            Pattern.compile("\\s*(?:#.*\\s+)*(?:" + start.getValue() + ")")
                .matcher(text)
                .lookingAt())
        .map(Map.Entry::getKey)
        .findFirst()
        .orElse("text");
  }
}
