package io.rafttsdb.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** The layout of every command's help. */
final class HelpTest {

  private final CommandLine program = RaftTsdb.commandLine();

  static Stream<CommandLine> withSubcommands(CommandLine command) {
    return Stream.concat(
        Stream.of(command),
        command.getSubcommands().values().stream().flatMap(HelpTest::withSubcommands));
  }

  @Test
  void everyCommandIsInOneGroup() {
    assertThat(CommandGroup.ALL.stream().flatMap(group -> group.commands().stream()))
        .containsExactlyInAnyOrderElementsOf(program.getSubcommands().keySet());
  }

  @Test
  void everyCommandIsListedOnOneLine() {
    assertThat(withSubcommands(program).skip(1))
        .allSatisfy(command ->
            assertThat(command.getParent().getUsageMessage().replaceAll(" +", " ").lines())
                .withFailMessage(
                    "give %s a header that fits on one line",
                    command.getCommandSpec().qualifiedName())
                .contains(
                    " "
                        + command.getCommandName()
                        + " "
                        + HelpLayout.summary(command.getCommandSpec())));
  }

  @Test
  void linesFitATerminalAndBreakOnlyAtSpaces() {
    for (CommandLine command : withSubcommands(program).toList()) {
      CommandSpec spec = command.getCommandSpec();
      List<String> texts = new ArrayList<>(spec.usageMessage().exitCodeList().values());
      Stream.of(spec.usageMessage().description()).map(String::formatted).forEach(texts::add);
      spec.args().stream()
          .filter(argument -> !argument.hidden())
          .forEach(argument -> {
            texts.addAll(List.of(argument.description()));
            if (argument instanceof OptionSpec option) {
              texts.addAll(List.of(option.names()));
            }
          });
      String help = command.getUsageMessage();

      assertThat(onOneLine(help)).contains(texts.stream().map(HelpTest::onOneLine).toList());
      assertThat(help.split("\nExamples:\n", 2)[0].lines()).allMatch(line -> line.length() < 80);
    }
  }

  private static String onOneLine(String text) {
    return text.strip().replaceAll("\\s+", " ");
  }
}
