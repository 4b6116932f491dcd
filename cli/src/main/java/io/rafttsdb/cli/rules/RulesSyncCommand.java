package io.rafttsdb.cli.rules;

import picocli.CommandLine.Command;

@Command(
    name = "sync",
    header = "Makes the cluster's rules match the files, deleting all others.",
    description =
        "Makes the cluster's rules match the files, deleting all others, and prints the"
            + " changes.",
    footer = "  raft-tsdb rules sync rules/")
final class RulesSyncCommand extends RuleFilesCommand {}
