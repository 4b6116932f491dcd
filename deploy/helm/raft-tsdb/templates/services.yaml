{{- $name := include "raft-tsdb.name" . -}}
# The nodes' own names. They must find each other before any of them is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-nodes
  labels: { app.kubernetes.io/name: {{ $name }}, app.kubernetes.io/component: nodes }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: {{ $name }} }
  ports:
    - { name: http, port: 9090 }
    - { name: raft, port: 10090 }
---
# For Prometheus and Grafana: any node that is ready takes writes and answers queries.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: { app.kubernetes.io/name: {{ $name }} }
  {{- with .Values.serviceAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  selector: { app.kubernetes.io/name: {{ $name }} }
  ports:
    - { name: http, port: 9090, targetPort: http }
---
# For the preStop hook: this name resolves only while some pod is ready and is not being deleted.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-ready
  labels: { app.kubernetes.io/name: {{ $name }} }
spec:
  clusterIP: None
  selector: { app.kubernetes.io/name: {{ $name }} }
  ports:
    - { name: probe, port: 9090 }
