package io.rafttsdb.node.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.abort;

import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.rules.file.Rule;
import io.rafttsdb.node.rules.file.RuleFile;
import io.rafttsdb.node.rules.file.RuleFiles;
import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.rules.template.AlertExample;
import io.rafttsdb.node.rules.template.Template;
import io.rafttsdb.testing.Promtool;
import io.rafttsdb.testing.Slow;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.yaml.snakeyaml.Yaml;

/** Prometheus's own promtool reads the rules that are written here, and expands them alike. */
@Slow
final class PromtoolRulesTest {

  private static final String MIXINS = "MIXINS_HOME";

  /** Of series; each template is expanded with each. */
  private static final List<String> VALUES =
      List.of(
          "0",
          "1",
          "-1.5",
          "0.05",
          "0.00001",
          "1.5e-7",
          "59.996",
          "1234.5",
          "999.96",
          "86400",
          "1048576",
          "123456789",
          "1e21",
          "1.7976931348623157e308",
          "4.9e-324",
          "NaN",
          "Inf",
          "-Inf");

  /** As people write them for machines, clusters and services. */
  private static final List<String> TEMPLATES =
      """
      Only {{ printf "%.2f" $value }}% of {{ $labels.device }} on {{ $labels.instance }} is free.
      {{ $labels.instance }}: {{ $value | humanizePercentage }} of the inodes of {{ $labels.mountpoint }} are in use.
      The clock of {{$labels.instance}} is {{ printf "%+.3f" $value }} s off, {{ if lt $value 1e15 }}{{ humanizeDuration $value }}{{ end }}.
      {{ humanize $value }} requests/s, {{ humanize1024 $value }}B/s for {{ $labels.namespace }}/{{ $labels.pod }} ({{ $labels.container }}).
      Soon: {{ if lt $value 9e9 }}{{ if gt $value -9e9 }}Certificate ends {{ humanizeTimestamp $value }}{{ end }}{{ end }}
      Time: {{ if lt $value 9e9 }}{{ if gt $value -9e9 }}{{ (toTime $value).Format "Mon, 02 Jan 2006 15:04:05 MST" }} {{ (toTime $value).Year }}{{ end }}{{ end }}
      Node {{ $labels.instance | stripPort }} ({{ $labels.instance | stripDomain }}) of cluster {{ $externalLabels.cluster }} is not ready.
      {{ with $labels.cluster -}} Cluster {{ . }} {{- else -}} One cluster {{- end }}: {{ $value }} pods wait.
      {{- /* who is asked */ -}} {{ if eq $labels.job "node" }}infrastructure{{ else if match "^kube" $labels.job }}platform{{ else }}nobody{{ end }}
      {{ range query "up" | sortByLabel "instance" }}{{ .Labels.instance }} is {{ if eq .Value 1.0 }}up{{ else }}down{{ end }}; {{ end }}
      {{ range $i, $s := query "up" | sortByLabel "instance" }}{{ if $i }}, {{ end }}{{ $s.Labels.instance }}={{ $s.Value }}{{ end }}
      {{ with query "nothing" }}{{ . | first | value }}{{ else }}no series{{ end }} {{ len (query "up") }}
      {{ with query "up" | sortByLabel "instance" }}{{ . | first | value | humanize }} of {{ . | first | label "instance" }}{{ end }}
      {{ $externalURL }}{{ graphLink "up{job=\\"node\\"} == 0" }} {{ tableLink "rate(x[5m])" }}
      {{ range $name, $value := $labels }}{{ $name }}={{ $value | printf "%q" }} {{ end }}
      {{ define "who" }}{{ .arg0 }} in {{ .arg1 | toUpper }}{{ end }}{{ template "who" (args $labels.job "eu") }}
      {{ reReplaceAll "^([^.]+)\\\\..*$" "${1}" $labels.instance }} {{ title $labels.text }} {{ toLower "ÀB" }}
      {{ html $labels.text }} {{ js $labels.text }} {{ urlquery $labels.text }} {{ safeHtml "<b>" }}
      {{ $value }} {{ .Value }} {{ printf "%v|%g|%e|%f|%G" $value $value $value $value $value }}
      {{ printf "%.0f|%.1f|%.3e|%.1g|%.4g|%.10g" $value $value $value $value $value $value }}
      {{ printf "%10.2f|%-10.2f|%010.2f|%+010.2f|% .2f" $value $value $value $value $value }}
      {{ printf "%x|%X|%.2x" $value $value $value }}
      {{ printf "%d %s %q %z %t" $value $value $value $value $value }}
      {{ print $value 1 "a" 2 3 true nil }} {{ printf "%v %v" $labels $externalLabels }} {{ $labels }}
      {{ $limit := 100.0 }}{{ $state := "low" }}{{ if ge $value $limit }}{{ $state = "high" }}{{ end }}{{ $state }}
      {{ range 5 }}{{ if eq . 1 }}{{ continue }}{{ end }}{{ if eq . 3 }}{{ break }}{{ end }}{{ . }}{{ end }}
      {{ and $labels.none "a" }}{{ or $labels.none "b" }}{{ not $labels.none }} {{ index $labels "job" }} {{ slice $labels.job 1 3 }}
      {{ parseDuration "1h30m" | humanizeDuration }} {{ 1e6 }} {{ 0x1F }} {{ 'a' }} {{ 1_000 }} {{ .5 }} {{ len "é" }}
      """
          .lines()
          .toList();

  private static final Map<String, String> LABELS =
      Map.of(
          "__name__", "s",
          "instance", "node-1.example.org:9100",
          "job", "node",
          "device", "/dev/sda1",
          "mountpoint", "/var/lib",
          "text", "a <b> & 'c' don't x_y é 3dh");

  @TempDir Path directory;

  @Test
  void promtoolTakesTheUnusualFiles() throws Exception {
    List<String> arguments = new ArrayList<>(List.of("check", "rules", "--lint=none"));
    for (String yaml : UnusualYamlTest.files().keySet()) {
      arguments.add(Files.writeString(directory.resolve(arguments.size() + ".yml"), yaml) + "");
    }
    assertThat(Promtool.version3OrSkip().run(arguments.toArray(String[]::new)))
        .doesNotContain("FAILED");
  }

  @Test
  void promtoolExpandsEachTemplateAlike() throws Exception {
    assertExpandedAlike(TEMPLATES, LABELS);
  }

  /**
   * Each label that a template names has a value; each of its queries asks for a series that is
   * here.
   */
  @Test
  void promtoolExpandsTheAnnotationsOfPublicMixinsAlike() throws Exception {
    List<String> templates =
        mixinsOrSkip().values().stream()
            .flatMap(List::stream)
            .flatMap(group -> group.rules().stream())
            .flatMap(rule -> rule.annotations().values().stream())
            .distinct()
            .map(text ->
                text.replaceAll(
                    "query \"[^\"]*\"|printf `[^`]*`[^|]*\\| query", "query \"up == 1\""))
            .toList();
    Map<String, String> labels = new TreeMap<>(LABELS);
    Pattern.compile("\\$labels\\.(\\w+)")
        .matcher(String.join(" ", templates))
        .results()
        .forEach(named -> labels.putIfAbsent(named.group(1), "its " + named.group(1)));

    assertThat(templates).isNotEmpty();
    assertExpandedAlike(templates, labels);
    System.out.println(templates.size() + " annotations of mixins are expanded as by promtool");
  }

  @Test
  void aNodeGivesPublicMixinsBackAsTheyWereAndPromtoolAcceptsThem() throws Exception {
    Promtool promtool = Promtool.version3OrSkip();
    Map<String, List<RuleGroup>> mixins = mixinsOrSkip();
    String files = "rule_files = [\"" + System.getenv(MIXINS) + "\"]";
    try (NodesInProcess nodes = new NodesInProcess(directory, 1, files)) {
      nodes.startAll();
      for (String namespace : mixins.keySet()) {
        String route = "/config/v1/rules/" + namespace;
        await(route)
            .atMost(NodesInProcess.LIMIT)
            .until(() -> nodes.get(0, route).body().startsWith(namespace + ":"));
        String groups = "groups" + nodes.get(0, route).body().substring(namespace.length());
        Path file = Files.writeString(directory.resolve(namespace + ".yaml"), groups);

        assertThat(promtool.run("check", "rules", "--lint=none", file.toString()))
            .contains("SUCCESS");
        assertThat(RuleFiles.read(List.of(file.toString())).get(namespace))
            .containsExactlyInAnyOrderElementsOf(mixins.get(namespace));
      }
    }
  }

  private static Map<String, List<RuleGroup>> mixinsOrSkip() throws Exception {
    String place = System.getenv(MIXINS);
    if (place == null) {
      return abort(MIXINS + " names no directory of rule files; .ci/run fetches some");
    }
    return RuleFiles.read(List.of(place));
  }

  private void assertExpandedAlike(List<String> templates, Map<String, String> ofSeries)
      throws Exception {
    Promtool promtool = Promtool.version3OrSkip();
    SortedMap<String, String> annotations = new TreeMap<>();
    for (String template : templates) {
      annotations.put("a" + annotations.size(), template);
    }
    Rule alert = new Rule(true, "Example", "s", 0, 0, new TreeMap<>(), annotations);
    RuleGroup group = new RuleGroup("g", 0, -1, 0, new TreeMap<>(), List.of(alert));
    Files.writeString(directory.resolve("rules.yaml"), RuleFile.write(List.of(group)));

    List<Map<String, Object>> series = new ArrayList<>();
    series.add(Map.of("series", "up{instance=\"b\"}", "values", "1 1"));
    series.add(Map.of("series", "up{instance=\"a\"}", "values", "0 0"));
    List<Map<String, Object>> alerts = new ArrayList<>();
    for (String value : VALUES) {
      Map<String, String> labels = new TreeMap<>(ofSeries);
      labels.put("n", "of " + value);
      series.add(Map.of("series", selector(labels), "values", value + " " + value));
      alerts.add(
          Map.of(
              "exp_labels",
              withoutName(labels),
              "exp_annotations",
              expanded(labels, annotations, value)));
    }
    Map<String, Object> test =
        Map.of(
            "interval",
            "1m",
            "external_labels",
            AlertExample.EXTERNAL_LABELS,
            "external_url",
            AlertExample.EXTERNAL_URL,
            "input_series",
            series,
            "alert_rule_test",
            List.of(Map.of("eval_time", "1m", "alertname", "Example", "exp_alerts", alerts)));
    Path tests = directory.resolve("tests.yaml");
    Files.writeString(
        tests,
        new Yaml().dump(Map.of("rule_files", List.of("rules.yaml"), "tests", List.of(test))));

    assertThat(promtool.run("test", "rules", tests.toString())).contains("SUCCESS");
  }

  private static Map<String, String> expanded(
      Map<String, String> labels, Map<String, String> annotations, String value) {
    double number = Double.parseDouble(value.replace("Inf", "Infinity"));
    Map<String, String> expanded = new TreeMap<>();
    annotations.forEach((name, template) ->
        expanded.put(name, Template.parse(template).expand(AlertExample.of(labels, number))));
    return expanded;
  }

  private static String selector(Map<String, String> labels) {
    StringBuilder selector = new StringBuilder("s{");
    withoutName(labels)
        .forEach((name, value) -> selector.append(name + "=\"" + value + "\"").append(','));
    return selector.append('}').toString();
  }

  private static Map<String, String> withoutName(Map<String, String> labels) {
    Map<String, String> left = new TreeMap<>(labels);
    left.remove("__name__");
    return left;
  }
}
