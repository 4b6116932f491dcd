package io.rafttsdb.bench;

import java.util.Locale;

/**
 * The results of one run of one system.
 *
 * @param cpuSecondsPerMillion user and system CPU time of all its processes, per million samples
 * @param warmSamplesPerSecond in the second half of the run
 * @param warmCpuSecondsPerMillion in the second half of the run
 * @param p50Ms median latency of a request of 2,000 samples
 * @param rssMib sum of the peak RSS of its processes
 * @param logBytesPerSample for one copy
 * @param retries the number of 503 responses, each of which was retried
 */
record Figures(
    String system,
    String workload,
    int round,
    double samplesPerSecond,
    double cpuSecondsPerMillion,
    double warmSamplesPerSecond,
    double warmCpuSecondsPerMillion,
    double p50Ms,
    double p99Ms,
    double rssMib,
    double logBytesPerSample,
    int retries) {

  String line() {
    return String.format(
        Locale.ROOT,
        "%-6s %-18s %,12.0f samples/s  %5.2f CPU s/M  second half %,10.0f  %5.2f  p50 %7.1f ms  p99"
            + " %7.1f ms  %,6.0f MiB  log %5.1f B/sample  %d retries",
        workload,
        system,
        samplesPerSecond,
        cpuSecondsPerMillion,
        warmSamplesPerSecond,
        warmCpuSecondsPerMillion,
        p50Ms,
        p99Ms,
        rssMib,
        logBytesPerSample,
        retries);
  }
}
