serviceAccountName: backups
backup:
  s3: { url: "s3://backups/tsdb", region: eu, endpoint: "https://s3.example.org", pathStyle: true, credentialsSecret: keys, authoritySecret: ca }
