# Three nodes in the current namespace: kubectl apply -f deploy/kubernetes/raft-tsdb.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: raft-tsdb
  labels: { app.kubernetes.io/name: raft-tsdb }
data:
  node.conf: |
    raft-tsdb {
      name = ${POD_NAME}
      http-address = "0.0.0.0:9090"
      raft-address = "0.0.0.0:10090"
      members = [
        { name = raft-tsdb-0, http = "raft-tsdb-0.raft-tsdb-nodes:9090", raft = "raft-tsdb-0.raft-tsdb-nodes:10090" }
        { name = raft-tsdb-1, http = "raft-tsdb-1.raft-tsdb-nodes:9090", raft = "raft-tsdb-1.raft-tsdb-nodes:10090" }
        { name = raft-tsdb-2, http = "raft-tsdb-2.raft-tsdb-nodes:9090", raft = "raft-tsdb-2.raft-tsdb-nodes:10090" }
      ]
      storage.path = /var/lib/raft-tsdb/data
      # The nodes' own node_* metrics would double those of a node_exporter.
      host-metrics = false
    }
---
# The nodes' own names. They must find each other before any of them is ready.
apiVersion: v1
kind: Service
metadata:
  name: raft-tsdb-nodes
  labels: { app.kubernetes.io/name: raft-tsdb }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: raft-tsdb }
  ports:
    - { name: http, port: 9090 }
    - { name: raft, port: 10090 }
---
# For Prometheus and Grafana: any node that is ready takes writes and answers queries.
apiVersion: v1
kind: Service
metadata:
  name: raft-tsdb
  labels: { app.kubernetes.io/name: raft-tsdb }
spec:
  selector: { app.kubernetes.io/name: raft-tsdb }
  ports:
    - { name: http, port: 9090, targetPort: http }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: raft-tsdb
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: raft-tsdb }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: raft-tsdb
  labels: { app.kubernetes.io/name: raft-tsdb }
spec:
  replicas: 3
  serviceName: raft-tsdb-nodes
  # The cluster comes into being when all three answer, so they must start side by side.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app.kubernetes.io/name: raft-tsdb }
  template:
    metadata:
      labels: { app.kubernetes.io/name: raft-tsdb }
    spec:
      # A stop takes a snapshot first.
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
      affinity:
        podAntiAffinity:
          # A machine that is lost takes one node with it, not two. For a trial on a single machine leave `affinity` out.
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app.kubernetes.io/name: raft-tsdb }
      containers:
        - name: raft-tsdb
          image: raft-tsdb
          imagePullPolicy: IfNotPresent
          args: ["server", "--config=/etc/raft-tsdb/node.conf"]
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: RAFT_TSDB_JAVA_OPTS
              value: "-XX:MaxRAMPercentage=60"
          ports:
            - { name: http, containerPort: 9090 }
            - { name: raft, containerPort: 10090 }
          # Ready: can serve. Healthy: a restart would not help; a node that waits for others is healthy.
          readinessProbe:
            httpGet: { path: /-/ready, port: http }
            periodSeconds: 5
          livenessProbe:
            httpGet: { path: /-/healthy, port: http }
            periodSeconds: 10
            failureThreshold: 6
          startupProbe:
            httpGet: { path: /-/healthy, port: http }
            periodSeconds: 2
            failureThreshold: 60
          # All of the memory is asked for: a machine that promised more than it has would kill nodes.
          resources:
            requests: { cpu: "1", memory: 4Gi }
            limits: { memory: 4Gi }
          volumeMounts:
            - { name: data, mountPath: /var/lib/raft-tsdb }
            - { name: config, mountPath: /etc/raft-tsdb }
      volumes:
        - name: config
          configMap: { name: raft-tsdb }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 20Gi } }
