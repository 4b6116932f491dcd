{{/* Names the objects and is their only selector: an existing StatefulSet's selector cannot gain a label. */}}
{{- define "raft-tsdb.name" -}}
{{ .Release.Name }}{{ if not (contains "raft-tsdb" .Release.Name) }}-raft-tsdb{{ end }}
{{- end }}
