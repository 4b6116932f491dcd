package io.rafttsdb.node.ingest.otlp;

import static io.rafttsdb.node.ingest.otlp.OtlpRequest.gauge;
import static io.rafttsdb.node.ingest.otlp.OtlpRequest.number;
import static io.rafttsdb.node.ingest.otlp.OtlpRequest.resource;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.ingest.MessageText;
import io.rafttsdb.node.ingest.Refusals;
import io.rafttsdb.storage.api.ProtocolSettings;
import io.rafttsdb.storage.model.RequestBudget;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which labels tell the sources of OTLP series apart. */
final class ResourceLabelsTest {

  private static final long T = 1_700_000_000_123L;

  /** The labels of each series, without quotes and the name of the name. */
  private static List<String> series(ProtocolSettings settings, String resource, String... own)
      throws Exception {
    byte[] request =
        OtlpRequest.of(resource(resource.split("[ =]", -1)), gauge("g", "", number(T, 1, own)));
    List<byte[]> messages = new ArrayList<>();
    new OtlpTranscoder(
            messages::add, messages::add, new Refusals(), T, settings, RequestBudget.UNLIMITED)
        .transcode(request, request.length);
    List<String> lines = new ArrayList<>();
    for (byte[] message : messages) {
      lines.addAll(MessageText.of(message));
    }
    return lines.stream()
        .filter(line -> line.startsWith("{"))
        .map(line -> line.replaceAll("\\{__name__=|[\",]|}.*", ""))
        .toList();
  }

  @ParameterizedTest
  @CsvSource({
    "host.name=h, g instance=h",
    "host.name= host.id=7, g instance=7",
    "k8s.node.name=n, g instance=n",
    "host.name=n k8s.node.name=n, g instance=n",
    "host.name=collector k8s.node.name=n, g instance=collector/n",
    "host.name=h k8s.node.name=n process.pid=4, g instance=h/n/4",
    "k8s.pod.name=p k8s.node.name=n, g instance=p",
    "host.name=h k8s.pod.name=p, g instance=p",
    "k8s.pod.name=p k8s.container.name=c, g instance=p k8s_container_name=c",
    "host.name=h process.pid=4, g instance=h/4",
    "host.name=h process.pid=4 service.name=s, g instance=h job=s",
    "host.name=h service.instance.id=i, g instance=i",
    "host.name=h service.instance.id=, g instance=h",
    "k8s.deployment.name=d, g k8s_deployment_name=d",
    "os.type=linux, g",
  })
  void aNewClusterNamesTheSource(String resource, String expected) throws Exception {
    assertThat(series(ProtocolSettings.DEFAULT, resource)).first().isEqualTo(expected);
  }

  @Test
  void anUpgradedClusterKeepsItsNames() throws Exception {
    assertThat(series(ProtocolSettings.LEGACY, "host.name=h k8s.container.name=c"))
        .containsExactly("g");
  }

  @Test
  void aPointWithItsOwnInstanceStillNamesItsSource() throws Exception {
    assertThat(series(ProtocolSettings.DEFAULT, "host.name=h", "instance", "C:"))
        .containsExactly("g host_name=h instance=C:");
    assertThat(series(ProtocolSettings.DEFAULT, "host.id=7 process.pid=4", "instance", "C:"))
        .containsExactly("g host_id=7 instance=C: process_pid=4");
  }

  @Test
  void onlyAServiceHasATargetInfo() throws Exception {
    assertThat(series(ProtocolSettings.DEFAULT, "k8s.pod.name=p k8s.container.name=c"))
        .containsExactly("g instance=p k8s_container_name=c");
    assertThat(series(ProtocolSettings.DEFAULT, "host.name=h service.name=s"))
        .containsExactly("g instance=h job=s", "target_info host_name=h instance=h job=s");
  }

  @Test
  void targetInfoHasTheInstanceOfItsSeries() throws Exception {
    String resource = "host.name=h service.name=s instance=i";
    assertThat(series(ProtocolSettings.DEFAULT, resource))
        .containsExactly("g instance=h job=s", "target_info host_name=h instance=h job=s");
    assertThat(series(new ProtocolSettings("", List.of("instance"), true, true), resource))
        .containsExactly(
            "g host_name=h instance=i job=s", "target_info host_name=h instance=i job=s");
  }

  @Test
  void promotedAttributesGiveWayToThoseOfThePoint() throws Exception {
    List<String> promoted = List.of("service.name", "a.b", "c.d", "absent");
    ProtocolSettings settings = new ProtocolSettings("", promoted, false, true);
    assertThat(series(settings, "service.name=s a.b=1 c.d=2 e=3", "c_d", "own"))
        .containsExactly(
            "g a_b=1 c_d=own job=s service_name=s", "target_info a_b=1 c_d=2 e=3 job=s");
  }
}
