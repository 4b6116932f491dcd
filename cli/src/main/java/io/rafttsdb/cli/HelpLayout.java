package io.rafttsdb.cli;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_DESCRIPTION;

import io.rafttsdb.cli.terminal.ProgramName;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/**
 * Lays out a command's help. Lines break only at spaces: picocli would also break them at the dots
 * and colons inside flags and addresses.
 */
final class HelpLayout {

  private static final int COLUMNS = 80;

  /** Wider than any paragraph, so that picocli breaks none. */
  private static final int UNWRAPPED_COLUMNS = 10_000;

  /** A longer name has its explanation on the next line. */
  private static final int NAME_COLUMNS_MAX = 24;

  private static final String SECTION = "all";

  private final CommandSpec command;
  private final StringBuilder text = new StringBuilder();

  private HelpLayout(CommandSpec command) {
    this.command = command;
  }

  static void install(CommandSpec command) {
    UsageMessageSpec usage = command.usageMessage();
    usage.width(UNWRAPPED_COLUMNS).sectionKeys(List.of(SECTION));
    usage.sectionMap().put(SECTION, _ -> new HelpLayout(command).render());
  }

  /** A command's line in a list: its {@code header}, which a short description does not need. */
  static String summary(CommandSpec command) {
    UsageMessageSpec usage = command.usageMessage();
    return usage.header().length > 0 ? usage.header()[0] : usage.description()[0];
  }

  private String render() {
    UsageMessageSpec usage = command.usageMessage();
    Help help = new Help(command, Help.defaultColorScheme(Help.Ansi.OFF));
    wrap("Usage: ", help.synopsis(0));
    String description =
        requireNonNull(usage.sectionMap().get(SECTION_KEY_DESCRIPTION)).render(help);
    description
        .lines()
        .filter(paragraph -> !paragraph.isBlank())
        .forEach(paragraph -> {
          text.append('\n');
          wrap("", paragraph);
        });
    if (command.parent() == null) {
      CommandGroup.ALL.forEach(group -> commands(group.heading(), group.commands()));
    } else {
      commands("Commands", command.subcommands().keySet());
    }
    arguments("Arguments", command.positionalParameters(), help);
    arguments("Options", command.options(), help);
    table("Exit codes", usage.exitCodeList(), usage.exitCodeList().keySet());
    if (usage.footer().length > 0) {
      // Not wrapped, so that they can be copied.
      text.append(
          Stream.of(usage.footer())
              .map(ProgramName::example)
              .collect(joining("\n", "\nExamples:\n", "\n")));
    }
    return text.toString();
  }

  private void commands(String heading, Collection<String> names) {
    Map<String, String> rows = new LinkedHashMap<>();
    for (String name : names) {
      rows.put(
          name, summary(requireNonNull(command.subcommands().get(name), name).getCommandSpec()));
    }
    table(heading, rows, command.subcommands().keySet());
  }

  private void arguments(String heading, List<? extends ArgSpec> arguments, Help help) {
    Map<String, String> rows = new LinkedHashMap<>();
    for (ArgSpec argument : arguments) {
      if (!argument.hidden()) {
        String flags =
            argument instanceof OptionSpec option ? String.join(", ", option.names()) : "";
        String value =
            help.parameterLabelRenderer()
                .renderParameterLabel(argument, help.ansi(), List.of())
                .plainString();
        rows.put(flags + value, String.join(" ", argument.description()));
      }
    }
    table(heading, rows, rows.keySet());
  }

  /** The first column is wide enough for {@code names}. */
  private void table(String heading, Map<String, String> rows, Collection<String> names) {
    if (rows.isEmpty()) {
      return;
    }
    int width =
        names.stream()
            .mapToInt(String::length)
            .filter(length -> length <= NAME_COLUMNS_MAX)
            .max()
            .orElse(0);
    text.append('\n').append(heading).append(":\n");
    rows.forEach((name, explanation) -> {
      if (name.length() > width) {
        text.append("  ").append(name).append('\n');
        wrap(" ".repeat(width + 4), explanation);
      } else {
        wrap("  " + name + " ".repeat(width - name.length() + 2), explanation);
      }
    });
  }

  /** Further lines are indented by the length of {@code start}. */
  private void wrap(String start, String paragraph) {
    StringBuilder line = new StringBuilder(start);
    for (String word : paragraph.strip().split(" +", -1)) {
      if (line.length() > start.length() && line.length() + word.length() >= COLUMNS) {
        text.append(line.toString().stripTrailing()).append('\n');
        line = new StringBuilder(" ".repeat(start.length()));
      }
      line.append(word).append(' ');
    }
    text.append(line.toString().stripTrailing()).append('\n');
  }
}
