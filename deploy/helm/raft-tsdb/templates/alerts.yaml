{{- $name := include "raft-tsdb.name" . -}}
{{- if .Values.alerts.enabled -}}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  labels: {{ merge (dict "app.kubernetes.io/name" $name) .Values.alerts.labels | toJson }}
spec:
  groups:
    {{- /* All releases share one job, so a healthy cluster would otherwise hide the failure of another. */}}
    {{- $alerts := regexReplaceAll `\b(by|on) \(` (.Files.Get "files/alerts.yaml") "${1} (namespace, service, " }}
    {{- $own := printf `namespace="%s", service="%s-nodes"` .Release.Namespace $name }}
    {{- if .Values.serviceMonitor.enabled }}
    {{- /* RaftTsdbMetricsMissing looks a day back, and would otherwise fire for a release that was uninstalled. */}}
    {{- $alerts = replace "last_over_time(up{" (printf "last_over_time(up{%s, " $own) $alerts }}
    {{- end }}
    {{- (fromYaml $alerts).groups | toYaml | nindent 4 }}
    {{- if .Values.serviceMonitor.enabled }}
    # Service discovery forgets a pod that is gone, so RaftTsdbNodeDown does not fire for it.
    - name: raft-tsdb-pods
      rules:
        - alert: RaftTsdbPodMissing
          expr: (count({{ printf "up{%s}" $own }}) or vector(0)) < {{ .Values.replicas }}
          for: 5m
          labels: { severity: critical, job: raft-tsdb, namespace: {{ quote .Release.Namespace }}, service: {{ $name }}-nodes }
          annotations:
            summary: A pod of {{ $name }} is missing
            description: Run kubectl describe on the StatefulSet and its pending pods to see why.
    {{- end }}
{{- end }}
