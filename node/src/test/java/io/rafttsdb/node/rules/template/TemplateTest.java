package io.rafttsdb.node.rules.template;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.admission.MemoryPool;
import io.rafttsdb.node.admission.MemoryRefused;
import io.rafttsdb.node.admission.PooledBudget;
import io.rafttsdb.node.admission.RequestTimedOut;
import io.rafttsdb.node.rules.template.Template.TemplateError;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.testing.Slow;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What Go's and Prometheus's documentation say of templates, construct by construct. */
final class TemplateTest {

  private static final AlertValues ALERT =
      AlertExample.of(
          Map.of("instance", "node-1.example.org:9100", "job", "node", "text", "a <b> & 'c'"),
          12.5);

  private static String expanded(String template) {
    return Template.parse(template.replace("\\n", "\n")).expand(ALERT);
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = "=>",
      quoteCharacter = '~',
      textBlock =
          """
          no action at all } { => no action at all } {
          {{ $value }} of {{ .Value }} => 12.5 of 12.5
          {{$labels.job}} {{ .Labels.job }}{{ $labels.none }} {{ $externalLabels.cluster }} => node node eu
          {{ $externalURL }} {{ externalURL }} {{ pathPrefix }} => https://metrics.example/p/q https://metrics.example/p/q /p/q
          # trimming, comments
          a \\n {{- " b" -}} \\n c {{- /* none */ -}} d => a bcd
          a {{/* \\n none */}} b => a  b
          {{ 3 -}} . {{-3}} => 3. -3
          # literals
          {{ 1.0 }} {{ 1e3 }} {{ 1e6 }} {{ 0x1F }} {{ 0b11 }} {{ 017 }} {{ 1_000 }} {{ 'a' }} {{ -5 }} {{ .5 }} {{ true }} => 1 1000 1e+06 31 3 15 1000 97 -5 0.5 true
          {{ "tab\\x41\\u00e9" }}{{ `raw "text"` }} => tabAéraw "text"
          # variables
          {{ $x := 1 }}{{ if true }}{{ $x = 2 }}{{ $x := 3 }}{{ end }}{{ $x }} => 2
          {{ with $x := 5 }}{{ $x }}{{ . }}{{ end }} => 55
          {{ $v := $value }}{{ define "t" }}{{ $ }}{{ . }}{{ end }}{{ template "t" $v }} => 12.512.5
          # conditions
          {{ if gt $value 20.0 }}a{{ else if gt $value 10.0 }}b{{ else }}c{{ end }} => b
          {{ if $labels.none }}a{{ end }}{{ if not $labels.none }}b{{ end }} => b
          {{ with $labels.none }}a{{ else with 3 }}{{ . }}{{ else }}c{{ end }} => 3
          {{ and 1 0 (index "" 5) }} {{ or 0 "x" (index "" 5) }} {{ 1 | and 2 }} => 0 x 1
          {{ eq "a" "b" "a" }} {{ ne 1 2 }} {{ lt "a" "b" }} {{ le 1.5 1.5 }} {{ gt 1 2 }} {{ ge 2 2 }} => true true true true false true
          # loops
          {{ range query "up" }}{{ .Labels.instance }}{{ .Value }} {{ end }}. => b1 a0 .
          {{ range $i, $s := query "up" }}{{ $i }}{{ $s.Labels.instance }}{{ end }} => 0b1a
          {{ range $name, $value := $externalLabels }}{{ $name }}={{ $value }}{{ end }} => cluster=eu
          {{ range query "nothing" }}a{{ else }}none{{ end }} => none
          {{ range 5 }}{{ if eq . 1 }}{{ continue }}{{ end }}{{ if eq . 3 }}{{ break }}{{ end }}{{ . }}{{ end }} => 02
          # templates
          {{ define "t" }}{{ .arg0 }}-{{ .arg1 }}-{{ .arg2 }}{{ end }}{{ template "t" (args 1 "b") }} => 1-b-<no value>
          {{ block "t" "x" }}<{{ . }}>{{ end }}{{ template "t" }} => <x><<no value>>
          # of Go
          {{ len "é" }} {{ len $labels }} {{ index $labels "job" }} {{ slice "abcdef" 1 3 }} {{ slice "abc" 1 }} => 2 3 node bc bc
          {{ print 1 2 "a" 3 4.5 nil }}|{{ println 1 "a" }} => 1 2a3 4.5 <nil>|1 a\\n
          {{ html $labels.text }} {{ js "<'é'>" }} {{ urlquery "a b*" }} => a &lt;b&gt; &amp; &#39;c&#39; \\\\u003C\\\\'é\\\\'\\\\u003E a+b%2A
          # of Prometheus
          {{ query "up" | first | value }} {{ query "up" | first | label "instance" }} {{ query "up" | first | strvalue }}. => 1 b .
          {{ range query "up" | sortByLabel "instance" }}{{ .Labels.instance }}{{ end }} {{ query "up" | first }} => ab {map[__name__:up instance:b] 1}
          {{ humanize 1234567.0 }} {{ humanize 0.00012 }} {{ humanize 0 }} {{ humanize "-2500" }} {{ humanize "+Inf" }} => 1.235M 120u 0 -2.5k +Inf
          {{ humanize1024 1048576 }} {{ humanize1024 0.12 }} {{ humanizePercentage 0.1234567 }} => 1Mi 0.12 12.35%
          {{ humanizeDuration 0 }} {{ humanizeDuration 59.5 }} {{ humanizeDuration 60 }} {{ humanizeDuration -93784 }} {{ humanizeDuration 0.0025 }} => 0s 59.5s 1m 0s -1d 2h 3m 4s 2.5ms
          {{ humanizeTimestamp 1435065584.128 }} {{ now }} {{ (toTime 0).Format "Mon 2006-01-02 15:04:05Z07:00" }} => 2015-06-23 13:19:44.128 +0000 UTC 60 Thu 1970-01-01 00:00:00Z
          {{ toDuration 3723.5 }} {{ toDuration 0.0015 }} {{ toDuration 90 | humanizeDuration }} {{ (toDuration 90).Minutes }} => 1h2m3.5s 1.5ms 1m 30s 1.5
          {{ parseDuration "1h30m" }} {{ title "aa bB-3cc" }} {{ toUpper "aß" }} {{ toLower "AÉ" }} {{ safeHtml "<b>" }} => 5400 Aa BB-3Cc Aß aé <b>
          {{ match "o.e" "node" }} {{ reReplaceAll "(.*):.*" "$1x-${1}x" "a:1" }} {{ reReplaceAll "a*" "X" "baaac" }} => true -ax XbXcX
          {{ graphLink "up{a='b'}" }} {{ tableLink "up" }} => /graph?g0.expr=up%7Ba%3D%27b%27%7D&g0.tab=0 /graph?g0.expr=up&g0.tab=1
          {{ stripPort "a.b:1" }} {{ stripPort "[::1]:1" }} {{ stripPort "::1" }} {{ stripDomain "a.b:1" }} {{ stripDomain "10.0.0.1:1" }} => a.b ::1 ::1 a:1 10.0.0.1:1
          {{ urlQueryEscape "a b" }} => a+b
          """)
  void eachConstructGivesItsText(String template, String expected) {
    assertThat(expanded(template))
        .isEqualTo(expected.replace("\\\\", "\u0000").replace("\\n", "\n").replace('\u0000', '\\'));
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = "=>",
      quoteCharacter = '~',
      textBlock =
          """
          "%.2f|%8.1f|%-8.1f|%08.1f|%+.1f|% .1f|%.0f" 2.5 2.5 2.5 -2.5 2.5 2.5 2.5 => 2.50|     2.5|2.5     |-00002.5|+2.5| 2.5|2
          "%g|%v|%e|%.3e|%.1g|%G" 1e-5 1234567.0 0.5 1234.5 2.5 1e100 => 1e-05|1.234567e+06|5.000000e-01|1.234e+03|2|1E+100
          "%x|%X|%.1x|%x" 12.5 1e-320 1.97 0.0 => 0x1.9p+03|0X1.FAP-1064|0x1.0p+01|0x0p+00
          "%d|%5d|%-5d|%05d|%+d|%.3d|%x|%X|%#x|%o|%b|%c|%q|%U" 42 42 42 -42 42 5 255 255 255 8 5 65 65 65 => 42|   42|42   |-0042|+42|005|ff|FF|0xff|10|101|A|'A'|U+0041
          "%s|%5s|%-5s|%.2s|%q|%x|% x|%#q" "abc" "abc" "abc" "abc" "a\\"b" "hi" "hi" "a" => abc|  abc|abc  |ab|"a\\"b"|6869|68 69|`a`
          "%t %v %T %T %T %%" true nil 1 1.5 "a" => true <nil> int float64 string %
          "%[2]d %[1]d %*d" 1 2 5 => 2 1  5
          "%d %s %z" 1.5 2 3 => %!d(float64=1.5) %!s(int=2) %!z(int=3)
          "%d %d" 1 => 1 %!d(MISSING)
          "%d%" 1 2 => 1%!(NOVERB)%!(EXTRA int=2)
          "%5.1f%%" "x" => %!f(string=    x)%
          "%v %f" (query "nothing") (args 1.5) => [] map[%!f(string=arg0):1.500000]
          """)
  void printfWritesAsGoDoes(String arguments, String expected) {
    assertThat(expanded("{{ printf " + arguments + " }}")).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = "=>",
      quoteCharacter = '~',
      textBlock =
          """
          a {{ $value => 1:3: expected }} at the end of the action
          a\\n{{ if true }} => 2:4: expected {{end}} for this if
          {{ end }} => 1:4: unexpected end, there is no matching opening action
          {{ if true }}{{ else }}{{ else }}{{ end }} => unexpected else, expected {{end}}
          {{ $none }} => 1:4: undefined variable $none
          {{ define "t" }}{{ $labels.job }}{{ end }} => undefined variable $labels
          {{ if true }}{{ $x := 1 }}{{ end }}{{ $x }} => undefined variable $x
          {{ humanise 1 }} => 1:4: function humanise is not defined
          {{ tmpl "a" . }} => function tmpl is for console templates only
          {{ call .Value }} => function call is not supported
          {{ 2i }} => complex numbers are not supported, got 2i
          {{ printf "%#v" 1 }} => 1:11: %#v of printf is not supported
          {{ printf "%p" 1 }} => %p of printf is not supported
          {{ 1 | 2 }} => unexpected 2, expected a function after |
          {{ break }} => unexpected break, expected it inside a range
          {{ (1 }} => expected ) before the end of the action
          {{ "a"b }} => unexpected b, expected a space before it
          {{ "a }} => expected " at the end of the string
          {{ 'ab' }} => expected one character in single quotes
          {{ }} => unexpected }}, expected a value
          {{ nil }} => unexpected nil, expected a value
          {{ a%b }} => unexpected character U+0025 '%'
          {{ 1x }} => unexpected 1x, expected a number
          {{ if true }}{{ define "t" }}{{ end }}{{ end }} => unexpected define, expected it outside of other actions
          {{ define "t" }}{{ end }}{{ define "t" }}{{ end }} => a template "t" is defined already
          {{/* a }} => expected */ at the end of the comment
          """)
  void invalidTemplatesAreRejectedOnLoad(String template, String message) {
    assertThatThrownBy(() -> Template.parse(template.replace("\\n", "\n")))
        .isInstanceOf(TemplateError.class)
        .hasMessageContaining(message);
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = "=>",
      quoteCharacter = '~',
      textBlock =
          """
          {{ if gt $value 5 }}{{ end }} => 1:7: gt: can't compare float64 with int: write 5.0 for 5
          {{ $value | toUpper }} => 1:13: toUpper: expected a string, got a float64
          {{ humanize "one" }} => humanize: expected a number, got a string "one"
          {{ query "nothing" | first }} => first: the query found nothing
          {{ query "other" }} => query: no series here for other
          {{ .Foo }} => .Foo: a struct
          {{ $labels.job.x }} => .x: a string has no such field
          {{ template "t" }} => template "t" is not defined
          {{ humanize }} => humanize: wrong number of arguments: 0
          {{ $labels.job 1 }} => .job: it is no function, and takes no arguments
          {{ index (query "up") 2 }} => expected an index from 0 to below 2, got 2
          {{ match "(" "a" }} => match: regex (: missing closing )
          {{ toTime "NaN" }} => toTime: value is NaN or Inf
          {{ range "abc" }}{{ end }} => range can't go over a string
          """)
  void invalidValuesAreReportedOnExpansion(String template, String message) {
    Template parsed = Template.parse(template);
    assertThatThrownBy(() -> parsed.expand(ALERT))
        .isInstanceOf(TemplateError.class)
        .hasMessageContaining(message);
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = "=>",
      quoteCharacter = '~',
      textBlock =
          """
          {{ range 1000000000 }}{{ end }} => steps, got more
          {{ define "t" }}{{ template "t" }}{{ end }}{{ template "t" }} => levels within each other, got more
          {{ $x := "ab" }}{{ range 40 }}{{ $x = print $x $x }}{{ end }} => characters, got more
          {{ $x := args 1 }}{{ range 18 }}{{ $x = args $x $x }}{{ end }}{{ $x }} => characters, got more
          {{ $x := args 1 }}{{ range 1000 }}{{ $x = args $x }}{{ end }} => args: expected at most 20 levels
          {{ $x := "1" }}{{ range 60 }}{{ $x = (toTime 28700000).Format $x }}{{ end }} => characters, got more
          {{ reReplaceAll ".+" (reReplaceAll "." "$$0" (printf "%30000d" 1)) (printf "%65000d" 1) }} => characters, got more
          {{ printf "%60000d%60000d" 1 1 }} => characters, got more
          {{ printf "%[0]*d" 1 }} => expected a whole number of at most
          {{ printf "%*d" -9223372036854775808 1 }} => expected a whole number of at most
          {{ reReplaceAll "" (printf "%1000d" 1) (printf "%1000d" 1) }} => characters, got more
          {{ $x := printf "%60000d" 1 }}{{ range 1000 }}{{ if match "a*b" $x }}{{ end }}{{ end }} => steps, got more
          """)
  @Slow
  void noTemplateTakesMoreThanItsShare(String template, String message) {
    Template parsed = Template.parse(template);
    assertThatThrownBy(() -> parsed.expand(ALERT))
        .isInstanceOf(TemplateError.class)
        .hasMessageContaining(message);
  }

  @Test
  void aLoopCompilesItsRegularExpressionsOnce() throws Exception {
    MemoryPool.Share memory = new MemoryPool(() -> 4 << 20).take(0, Duration.ZERO);
    AlertValues alert =
        AlertExample.of(Map.of(), 1, new PooledBudget(memory, Deadline.after(Duration.ofDays(1))));
    String loop =
        "{{ range 10000 }}{{ if or (match `a{200}` `b`) (match `c{200}` `b`) }}x{{ end }}{{ end }}";

    assertThat(Template.parse(loop).expand(alert)).isEmpty();
    assertThat(memory.usedBytes()).isZero();
  }

  @Test
  void aLoopMayUseMoreRegularExpressionsThanFitInMemory() throws Exception {
    MemoryPool.Share memory = new MemoryPool(() -> 8 << 20).take(0, Duration.ZERO);
    AlertValues alert =
        AlertExample.of(Map.of(), 1, new PooledBudget(memory, Deadline.after(Duration.ofDays(1))));
    String loop =
        "{{ range 10000 }}{{ if match (printf `^web-%d[.]example[.]com$` .)"
            + " `web-9876.example.com` }}"
            + "{{ . }}{{ end }}{{ end }}";

    assertThat(Template.parse(loop).expand(alert)).isEqualTo("9876");
    assertThat(memory.usedBytes()).isZero();
  }

  @Test
  void aLoopMayUseLargeRegularExpressions() {
    String hosts = "(web-001.example.com)|".repeat(99) + "(c)";
    String match = "{{ if match `" + hosts + "` `b` }}x{{ end }}";

    assertThat(expanded("{{ range 30 }}" + match + match.replace("(c)", "(d)") + "{{ end }}ok"))
        .isEqualTo("ok");
  }

  @Test
  void intermediateTextsAreChargedUntilTheExpansionEnds() throws Exception {
    MemoryPool.Share memory = new MemoryPool(() -> 4 << 20).take(0, Duration.ZERO);
    AlertValues alert =
        AlertExample.of(Map.of(), 1, new PooledBudget(memory, Deadline.after(Duration.ofDays(1))));
    String variable = "{{ $a := printf `%60000d` 1 }}";

    assertThat(Template.parse(variable.repeat(10)).expand(alert)).isEmpty();
    assertThatThrownBy(() -> Template.parse(variable.repeat(100)).expand(alert))
        .isInstanceOf(MemoryRefused.class);
    assertThat(memory.usedBytes()).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"{{ range 10000 }}{{ end }}", "{{ match `a*b` (printf `%5000d` 1) }}"})
  void longLoopsAndMatchesCheckTheDeadline(String template) {
    RequestBudget endsSoon =
        new RequestBudget() {
          private int checks;

          @Override
          public void charge(long bytes) {}

          @Override
          public void release(long bytes) {}

          @Override
          public void checkDeadline() {
            if (++checks > 10) {
              Deadline.after(Duration.ZERO).check();
            }
          }
        };
    AlertValues alert = AlertExample.of(Map.of(), 1, endsSoon);

    assertThatThrownBy(() -> Template.parse(template).expand(alert))
        .isInstanceOf(RequestTimedOut.class);
  }

  @Test
  void longNumbersAndWordsDoNotOverflowTheStack() {
    assertThat(expanded("{{ 0." + "1".repeat(60_000) + " }}")).startsWith("0.111");
    assertThat(expanded("{{ title `" + "a.".repeat(30_000) + "` }}")).startsWith("A.a.");
  }

  @Test
  void halfOfASurrogatePairIsNoCharacter() {
    assertThat(expanded("{{ printf `%c` 0xD800 }}")).isEqualTo("\ufffd");
  }

  @Test
  void aTemplateHasLimits() {
    assertThatThrownBy(() -> Template.parse("a".repeat(Template.LENGTH_MAX + 1)))
        .hasMessageContaining("expected at most 65536 characters, got 65537");
    assertThatThrownBy(
            () -> Template.parse("{{ " + "(".repeat(101) + "1" + ")".repeat(101) + " }}"))
        .hasMessageContaining("levels within each other, got more");
    assertThatThrownBy(() -> Template.parse("{{ $labels" + ".a".repeat(10_000) + " }}"))
        .hasMessageContaining("levels within each other, got more");
  }
}
