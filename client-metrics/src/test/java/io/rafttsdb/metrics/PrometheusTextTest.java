package io.rafttsdb.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.Meter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PrometheusTextTest {

  @ParameterizedTest
  @CsvSource({
    "0.5, 0.5",
    "1, 1.0",
    "30, 30.0",
    "0.0001, 0.0001",
    "0.00001, 1e-05",
    "0.000025, 2.5e-05",
    "999999, 999999.0",
    "1000000, 1e+06",
    "1234567.5, 1.2345675e+06",
    "0, 0.0",
    "-2.5, -2.5",
    "Infinity, +Inf"
  })
  void aNumberIsWrittenAsPrometheusStoresIt(double number, String text) {
    assertThat(PrometheusText.number(number)).isEqualTo(text);
  }

  /** As micrometer-registry-prometheus names them, whose dashboards are in use. */
  @ParameterizedTest
  @CsvSource({
    "http.server.requests, TIMER, , http_server_requests_seconds",
    "jvm.gc.pause, TIMER, , jvm_gc_pause_seconds",
    "jvm.memory.used, GAUGE, bytes, jvm_memory_used_bytes",
    "jvm.threads.live, GAUGE, threads, jvm_threads_live_threads",
    "process.cpu.usage, GAUGE, , process_cpu_usage",
    "jvm.gc.memory.allocated, COUNTER, bytes, jvm_gc_memory_allocated_bytes_total",
    "logback.events, COUNTER, events, logback_events_total",
    "orders_total, COUNTER, , orders_total",
    "payload, DISTRIBUTION_SUMMARY, bytes, payload_bytes",
    "2nd-try, GAUGE, , _2nd_try"
  })
  void aMeterIsNamedAsPrometheusUsersKnowIt(
      String name, Meter.Type type, String unit, String expected) {
    assertThat(new RaftTsdbMeterRegistry.PrometheusNaming().name(name, type, unit))
        .isEqualTo(expected);
  }

  @Test
  void labelNamesHaveOnlyLettersDigitsAndUnderscores() {
    assertThat(new RaftTsdbMeterRegistry.PrometheusNaming().tagKey("http.status-code"))
        .isEqualTo("http_status_code");
  }
}
