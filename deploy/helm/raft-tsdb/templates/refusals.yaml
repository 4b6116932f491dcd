{{- $name := include "raft-tsdb.name" . -}}
{{- if ne (empty .Values.security.tlsSecret) (empty .Values.security.usersSecret) }}
  {{- fail "TLS and users go together: set both security.tlsSecret and security.usersSecret" }}
{{- end }}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- if and $running .Values.rollout.requireReady }}
  {{- /* Pods that this upgrade adds or removes are not members, so they need not be ready. */}}
  {{- range until (int (min $running.spec.replicas .Values.replicas)) }}
    {{- $pod := printf "%s-%d" $name . }}
    {{- $ready := false }}
    {{- range lookup "v1" "Pod" $.Release.Namespace $pod | dig "status" "conditions" list }}
      {{- $ready = or $ready (and (eq .type "Ready") (eq .status "True")) }}
    {{- end }}
    {{- if not $ready }}
      {{- fail (printf "%s is not ready, so restarting another pod could stop all writes. Repair it first, or set rollout.requireReady=false" $pod) }}
    {{- end }}
  {{- end }}
{{- end }}
