package io.rafttsdb.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.admission.RequestTimedOut;
import io.rafttsdb.node.rules.template.AlertExample;
import io.rafttsdb.node.rules.template.Template;
import io.rafttsdb.node.rules.template.Template.TemplateError;
import io.rafttsdb.storage.model.RequestBudget;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * A template expands to a text within the limit, fails with an error that names a place, or stops
 * at its rule's deadline.
 */
final class TemplateTarget implements FuzzTarget {

  private static final Map<String, String> LABELS =
      Map.of("__name__", "s", "instance", "db.example:9100", "job", "<é&'\">");

  @Override
  public boolean run(byte[] input) {
    String text = new String(input, UTF_8);
    try {
      String expanded =
          Template.parse(text).expand(AlertExample.of(LABELS, 1234.5, untilDeadline()));
      assertThat(expanded.length()).isLessThanOrEqualTo(Template.LENGTH_MAX);
      return true;
    } catch (TemplateError e) {
      assertThat(e.offset()).isBetween(0, text.length());
      return false;
    } catch (RequestTimedOut e) {
      return false;
    }
  }

  private static RequestBudget untilDeadline() {
    Deadline deadline = Deadline.after(Duration.ofSeconds(1));
    return new RequestBudget() {
      @Override
      public void charge(long bytes) {}

      @Override
      public void release(long bytes) {}

      @Override
      public void checkDeadline() {
        deadline.check();
      }
    };
  }

  @Override
  public List<byte[]> seeds() {
    return FuzzTarget.texts(
        "{{ $labels.instance | stripPort | toUpper }} is at {{ $value | humanize1024 }}",
        "{{ printf \"%5.2f %-8s %q %x %+d %v %e %#o %t\" $value .Labels.job \"a\" 255 -1 . 1e9 8 true }}",
        "{{ range $i, $s := query \"up\" | sortByLabel \"instance\" }}{{ $i }}{{ value $s }}{{ end }}",
        "{{ with query \"up == 1\" }}{{ . | first | label \"instance\" }}{{ else }}none{{ end }}",
        "{{ define \"t\" }}{{ .arg0 }}{{ end }}{{- template \"t\" (args 1 'x') -}} {{/* note */}}",
        "{{ if and (gt $value 1.0) (not (eq 1 2)) }}a{{ else if or 0 \"\" }}b{{ else }}c{{ end }}",
        "{{ range 3 }}{{ if eq . 1 }}{{ continue }}{{ end }}{{ $x := . }}{{ $x = 0x1F }}{{ end }}",
        "{{ reReplaceAll `(\\w+):(\\d+)` \"${2}$1\" $labels.instance }}{{ match \"a.*\" \"ab\" }}",
        "{{ (toTime 1.5e9).Format \"2006-01-02T15:04:05.000Z07:00 Mon Jan\" }}{{ toDuration 90 }}",
        "{{ humanizeDuration 4000.5 }}{{ humanizeTimestamp now }}{{ parseDuration \"1h5m\" }}",
        "{{ index $labels \"job\" | html | js | urlquery }}{{ slice \"abc\\u00e9\" 1 2 | len }}");
  }

  @Override
  public List<String> dictionary() {
    return FuzzTarget.words(
        """
        {{ }} {{- -}} {{end}} {{else}} /* */ := $ $labels $value $externalLabels $externalURL
        .Labels .Value if else with range define template block break continue end nil true false
        and or not len index slice print println printf html js urlquery eq ne lt le gt ge query
        first label value strvalue sortByLabel humanize humanize1024 humanizeDuration
        humanizePercentage humanizeTimestamp toTime toDuration now parseDuration title toUpper
        toLower match reReplaceAll graphLink tableLink args safeHtml externalURL pathPrefix stripPort
        stripDomain urlQueryEscape .Add .Sub .Unix .UTC .Seconds .Round .Truncate %[1]d %*d %.*f %g
        %c %U %b "NaN" "-Inf" 1e308 5e-324 9223372036854775807 -9223372036854775808
        """);
  }
}
