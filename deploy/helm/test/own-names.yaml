# Only rendered, never run. The check looks for each own-* in the result.
security: { tlsSecret: tls, usersSecret: users, certificateFile: own-cert, privateKeyFile: own-key, authorityFile: own-ca }
serviceMonitor: { enabled: true, userSecret: scraper }
podAnnotations: { note: own-pod }
serviceAnnotations: { note: own-service }
podSecurityContext: { seLinuxOptions: { type: own-type } }
containerSecurityContext: { seLinuxOptions: { role: own-role } }
extraVolumes: [{ name: extra, secret: { secretName: own-secret } }]
extraVolumeMounts: [{ name: extra, mountPath: /own-mount }]
