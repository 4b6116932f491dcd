imagePullSecrets: [{ name: registry }]
storage: { size: 1Gi, className: fast }
security: { tlsSecret: tls, usersSecret: users }
backup: { claim: backups, interval: 5s, keep: 2 }
extraConfig: |
  admin-api = true
  storage.retention-time = 30d
nodeSelector: { disk: ssd }
tolerations: [{ key: database, operator: Exists }]
serviceMonitor: { enabled: true, labels: { release: prometheus }, userSecret: scraper }
alerts: { enabled: true, labels: { release: prometheus } }
shards: 2
shardReplicas: 3
zoneAware: true
