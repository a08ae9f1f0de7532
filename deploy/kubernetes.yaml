# Three nodes in any namespace. See docs/deploy.md. Put your image into the StatefulSet, and the network of your pods
# into allow_clear. Make the secret first:
#
#   kubectl create secret generic auto-cluster-sync --from-file=cluster-key=<(auto-cluster-sync -keygen) \
#     --from-file=tokens=<(openssl rand -hex 32) --from-file=admin-tokens=<(openssl rand -hex 32)
#   kubectl apply -f deploy/kubernetes.yaml

apiVersion: v1
kind: ConfigMap
metadata:
  name: auto-cluster-sync
  labels: { app.kubernetes.io/name: auto-cluster-sync }
data:
  config.yaml: |
    # The name of a node is the name of its pod.
    node:
      transport:
        kind: udp # or zmq; to change it later, see docs/transports.md
      http:
        port: 8080
        # The Service spreads requests over the nodes: docs/todos.md#behind-a-load-balancer.
        balanced: true
        # With API tokens, the node also accepts every name under which clients call the Service.
        tokens_file: /run/secrets/auto-cluster-sync/tokens
        admin_tokens_file: /run/secrets/auto-cluster-sync/admin-tokens
        # Tokens count without TLS only from the network of the pods: `kubectl get pods --output wide` shows yours.
        # If others can listen on it, set tls instead: docs/security.md#tls.
        allow_clear: [10.244.0.0/16]
        admin: "[::]:9090"
        # For balancers that ask /health/ready themselves.
        drain: 5
      database: { path: /data/todos.db }
    cluster:
      name: todos
      # The name of the Service lists only pods that have an address. So the first three pods are named too: an empty
      # node then knows that one is missing. With fewer than three replicas, remove the names of the absent pods.
      seeds:
        - auto-cluster-sync-0.auto-cluster-sync-peers:7946
        - auto-cluster-sync-1.auto-cluster-sync-peers:7946
        - auto-cluster-sync-2.auto-cluster-sync-peers:7946
        - auto-cluster-sync-peers:7946
      # The DNS of Kubernetes may keep an old answer for 30 s.
      join_timeout: 45
      encrypt_key_file: /run/secrets/auto-cluster-sync/cluster-key
    # docs/collections.md has all types and rules. After a change, replace the pods: docs/deploy.md.
    collections:
      products:
        fields:
          name: { type: string, required: true }
          price: { type: integer, minimum: 0 }
          status: { type: string, enum: [draft, live], default: live }
          stock: { type: counter, minimum: 0 }
          tags: set
        indexes: [[status, price]]
        history: 7d
---
# The nodes find each other by this Service.
apiVersion: v1
kind: Service
metadata:
  name: auto-cluster-sync-peers
  labels: { app.kubernetes.io/name: auto-cluster-sync }
spec:
  clusterIP: None
  # A node is ready only after it has met the others.
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: auto-cluster-sync }
  ports:
    - { name: peers-tcp, port: 7946, protocol: TCP }
    - { name: peers-udp, port: 7946, protocol: UDP }
---
# Clients reach the ready nodes by this Service.
apiVersion: v1
kind: Service
metadata:
  name: auto-cluster-sync
  labels: { app.kubernetes.io/name: auto-cluster-sync }
spec:
  selector: { app.kubernetes.io/name: auto-cluster-sync }
  ports:
    - { name: http, port: 8080, targetPort: http }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: auto-cluster-sync
  labels: { app.kubernetes.io/name: auto-cluster-sync }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: auto-cluster-sync }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: auto-cluster-sync
  labels: { app.kubernetes.io/name: auto-cluster-sync }
spec:
  replicas: 3
  serviceName: auto-cluster-sync-peers
  # After an outage all pods start together, since any of them may have the newest data.
  podManagementPolicy: Parallel
  # Kubernetes would go on when a pod is ready but not synced, and while another pod is down. So a new template changes
  # no running pod: `deploy/rollout upgrade` replaces them.
  # The null lets `kubectl apply` change a StatefulSet that had rolling updates.
  updateStrategy: { type: OnDelete, rollingUpdate: null }
  selector:
    matchLabels: { app.kubernetes.io/name: auto-cluster-sync }
  template:
    metadata:
      labels: { app.kubernetes.io/name: auto-cluster-sync }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # Must be more than the preStop hook, node.http.drain and 6 s together.
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: auto-cluster-sync }
      containers:
        - name: node
          image: registry.example/auto-cluster-sync:VERSION
          args: [-config, /etc/auto-cluster-sync/config.yaml]
          # The tokens of the commands in the container.
          env:
            - { name: AUTO_CLUSTER_SYNC_TOKENS, value: /run/secrets/auto-cluster-sync/tokens }
            - { name: AUTO_CLUSTER_SYNC_ADMIN_TOKENS, value: /run/secrets/auto-cluster-sync/admin-tokens }
          ports:
            - { name: http, containerPort: 8080 }
            - { name: probes, containerPort: 9090 }
            - { name: peers-tcp, containerPort: 7946, protocol: TCP }
            - { name: peers-udp, containerPort: 7946, protocol: UDP }
          # The node answers both probes while it still reads its database, so it needs no startup probe.
          readinessProbe:
            httpGet: { path: /health/ready, port: probes }
            periodSeconds: 2
            timeoutSeconds: 2
          livenessProbe:
            httpGet: { path: /health/live, port: probes }
            periodSeconds: 10
            timeoutSeconds: 5
          lifecycle:
            # Requests arrive until every machine knows that the pod has left the Service.
            preStop:
              exec: { command: [sleep, "5"] }
          # docs/limits.md#size helps to choose a limit.
          resources:
            requests: { cpu: 100m, memory: 128Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: config, mountPath: /etc/auto-cluster-sync, readOnly: true }
            - { name: secrets, mountPath: /run/secrets/auto-cluster-sync, readOnly: true }
      volumes:
        - name: config
          configMap: { name: auto-cluster-sync }
        - name: secrets
          secret: { secretName: auto-cluster-sync, defaultMode: 0440 }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 2Gi }
