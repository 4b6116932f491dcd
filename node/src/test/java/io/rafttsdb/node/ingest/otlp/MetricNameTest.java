package io.rafttsdb.node.ingest.otlp;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Names that Prometheus gives, as the tests of its own translator have them. */
final class MetricNameTest {

  @ParameterizedTest
  @CsvSource(
      ignoreLeadingAndTrailingWhitespace = false,
      textBlock =
          """
          system.filesystem.usage,By,GAUGE,system_filesystem_usage_bytes
          system.io,By,COUNTER,system_io_bytes_total
          network_transmitted_bytes_total,By,COUNTER,network_transmitted_bytes_total
          system.network.dropped,{packets},GAUGE,system_network_dropped
          system.network.dropped,nonstandard:_1,GAUGE,system_network_dropped_nonstandard:_1
          system.network.dropped,{packets},COUNTER,system_network_dropped_total
          system.network.dropped,packets,GAUGE,system_network_dropped_packets
          system.network.packets.dropped,packets,GAUGE,system_network_packets_dropped
          system.network.packets,packets,COUNTER,system_network_packets_total
          hw.gpu.memory.utilization,1,GAUGE,hw_gpu_memory_utilization_ratio
          hw.fan.speed_ratio,1,GAUGE,hw_fan_speed_ratio
          objects,1,COUNTER,objects_total
          objects,1,UP_DOWN_COUNTER,objects
          hw.cpu.speed_limit,Hz,GAUGE,hw_cpu_speed_limit_hertz
          broken.metric.speed,km/h,GAUGE,broken_metric_speed_km_per_hour
          astro.light.speed_limit,m/s,GAUGE,astro_light_speed_limit_meters_per_second
          system.network.dropped,non/standard:_1,GAUGE,system_network_dropped_non_per_standard:_1
          broken.metric.speed,km/°,GAUGE,broken_metric_speed_km
          broken.metric.success_ratio,%,GAUGE,broken_metric_success_ratio_percent
          broken.metric.success_percent,%,GAUGE,broken_metric_success_percent
          test.metric.no_unit,'',GAUGE,test_metric_no_unit
          test.metric.spaces,'   \t  ',GAUGE,test_metric_spaces
          active_directory.ds.replication.object.rate,{objects}/s,GAUGE,active_directory_ds_replication_object_rate_per_second
          apache.current_connections,connections,GAUGE,apache_current_connections
          system.cpu.load_average.15m,1,GAUGE,system_cpu_load_average_15m_ratio
          memcached.operation_hit_ratio,%,GAUGE,memcached_operation_hit_ratio_percent
          mongodbatlas.process.oplog.rate,GiBy/h,GAUGE,mongodbatlas_process_oplog_rate_gibibytes_per_hour
          mongodbatlas.process.db.query_targeting.scanned_per_returned,{scanned}/{returned},GAUGE,mongodbatlas_process_db_query_targeting_scanned_per_returned
          3.14 digits,'',GAUGE,_3_14_digits
          envoy__rule_engine_zlib_buf_error,'',GAUGE,envoy_rule_engine_zlib_buf_error
          :foo::bar,'',COUNTER,:foo::bar_total
          system.io,foo/bar,COUNTER,system_io_foo_per_bar_total
          metric_with_字符_foreign_characters,'',COUNTER,metric_with_foreign_characters_total
          temperature,%*()°:C,GAUGE,temperature_:C
          total.requests,'',COUNTER,requests_total
          ' a metric ','  By\t',GAUGE,a_metric_bytes
          '字符','',GAUGE,''
          """)
  void aNameEndsWithItsUnitAndKind(
      String name, String unit, MetricName.Kind kind, String expected) {
    assertThat(MetricName.of(name, unit, kind)).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "label:with:colons,label_with_colons",
    "LabelWithCapitalLetters,LabelWithCapitalLetters",
    "label!with&special$chars),label_with_special_chars_",
    "label_with_foreign_characters_字符,label_with_foreign_characters___",
    "label.with.dots,label_with_dots",
    "123label,key_123label",
    "_label_starting_with_underscore,key_label_starting_with_underscore",
    "__label_starting_with_2underscores,__label_starting_with_2underscores",
    "'',''"
  })
  void invalidLabelCharactersBecomeUnderscores(String key, String expected) {
    assertThat(Attributes.labelName(key)).isEqualTo(expected);
  }
}
