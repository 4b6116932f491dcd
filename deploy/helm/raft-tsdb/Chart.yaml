apiVersion: v2
name: raft-tsdb
description: A Prometheus-compatible time series database, replicated with Raft
type: application
version: 0.5.0
appVersion: "0.5.0"
