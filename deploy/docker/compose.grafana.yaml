# Adds Grafana with the dashboard, on port 3000 (user admin, password admin):
#   docker compose -f deploy/docker/compose.yaml -f deploy/docker/compose.grafana.yaml up
services:
  grafana:
    image: grafana/grafana:12.1.0
    ports: ["127.0.0.1:3000:3000"]
    volumes: ["../grafana:/etc/grafana/dashboards:ro"]
    configs:
      - { source: datasource, target: /etc/grafana/provisioning/datasources/raft-tsdb.yaml }
      - { source: dashboards, target: /etc/grafana/provisioning/dashboards/raft-tsdb.yaml }

configs:
  datasource:
    content: |
      apiVersion: 1
      datasources:
        - { name: raft-tsdb, uid: raft-tsdb, type: prometheus, access: proxy, url: "http://node1:9090", isDefault: true }
  dashboards:
    content: |
      apiVersion: 1
      providers:
        - { name: raft-tsdb, type: file, options: { path: /etc/grafana/dashboards } }
