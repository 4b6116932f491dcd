{{- $name := include "raft-tsdb.name" . -}}
{{- if ne (empty .Values.security.tlsSecret) (empty .Values.security.usersSecret) }}
  {{- fail "TLS and users go together: set both security.tlsSecret and security.usersSecret" }}
{{- end }}
{{- if and .Values.backup.claim (.Values.backup.s3).url }}
  {{- fail "backups go to one place: set either backup.claim or backup.s3.url" }}
{{- end }}
{{- $pods := int .Values.replicas }}
{{- $copies := int .Values.shardReplicas }}
{{- if and (not $copies) (not (has $pods (list 1 3 5 7))) }}
  {{- fail "with a copy in every pod, replicas must be 1, 3, 5 or 7: for other numbers, set shardReplicas to 3 or 5" }}
{{- end }}
{{- if gt $copies $pods }}
  {{- fail (printf "shardReplicas=%d needs at least as many pods: raise replicas" $copies) }}
{{- end }}
{{- if gt (mul (int .Values.shards) (default $pods $copies)) (mul 16 $pods) }}
  {{- fail "a pod can hold 16 shards: lower shards, or set shardReplicas and raise replicas" }}
{{- end }}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $maxReplicas := 9 }}
{{- range until $maxReplicas }}
  {{- $pod := printf "%s-%d" $name . }}
  {{- $removed := has $pod $.Values.removedNodes }}
  {{- if lt . (int $.Values.replicas) }}
    {{- /* A name left in the list would confirm the next removal in advance. */}}
    {{- if $removed }}
      {{- fail (printf "replicas includes %s: take it out of removedNodes" $pod) }}
    {{- end }}
  {{- else if not $removed }}
    {{- /* The claim outlives `helm uninstall` and `kubectl scale`, as the membership does. */}}
    {{- if or (lt . (dig "spec" "replicas" 0 $running | int)) (lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (print "data-" $pod)) }}
      {{- fail (printf "%s may still be a member, so running without it could stop all writes. Raise replicas, or run `raft-tsdb remove-node %s` and then list it in removedNodes" $pod $pod) }}
    {{- end }}
  {{- end }}
{{- end }}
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
