# A cluster of agents that find each other by a headless service, whose name has an address for each pod. Pods keep nothing on
# a disk, so change the secret by two deployments, and not by `hearsay keys`: see docs/guides/security.md.
#   kubectl create secret generic hearsay \
#     --from-literal=HEARSAY_SECRET="$(hearsay keygen)" --from-literal=HEARSAY_HTTP_TOKEN="$(hearsay keygen)"
#   kubectl apply -f deploy/kubernetes/hearsay.yaml
apiVersion: v1
kind: Service
metadata:
  name: hearsay
  labels: { app: hearsay }
spec:
  clusterIP: None
  # Whoever starts must find those that have just started, too.
  publishNotReadyAddresses: true
  selector: { app: hearsay }
  ports:
    - { name: gossip-udp, port: 7946, protocol: UDP }
    - { name: gossip-tcp, port: 7946, protocol: TCP }
    - { name: http, port: 7980, protocol: TCP }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: hearsay
  labels: { app: hearsay }
spec:
  serviceName: hearsay
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: hearsay }
  template:
    metadata:
      labels: { app: hearsay }
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "7980"
        prometheus.io/path: /metrics
    spec:
      # The goodbye takes 8 s at most.
      terminationGracePeriodSeconds: 15
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: agent
          image: hearsay-agent:latest
          imagePullPolicy: IfNotPresent
          env:
            # A pod that comes back has its old name and a new address, and that is no conflict.
            - name: HEARSAY_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_IP
              valueFrom: { fieldRef: { fieldPath: status.podIP } }
            # An IPv6 address needs the brackets, and an IPv4 address may have them.
            - { name: HEARSAY_BIND, value: "[$(POD_IP)]:7946" }
            - { name: HEARSAY_DISCOVERY, value: "dns:hearsay" }
            # All addresses: probes use the pod's IPv4 or IPv6 address, and port-forward uses loopback.
            - { name: HEARSAY_HTTP, value: "[::]:7980" }
            # Prometheus finds the pods by their annotations, and has no token for them.
            - { name: HEARSAY_HTTP_OPEN_METRICS, value: "true" }
          envFrom:
            - secretRef: { name: hearsay }
          ports:
            - { name: gossip-udp, containerPort: 7946, protocol: UDP }
            - { name: gossip-tcp, containerPort: 7946, protocol: TCP }
            - { name: http, containerPort: 7980, protocol: TCP }
          startupProbe:
            httpGet: { path: /health, port: http }
            periodSeconds: 1
            failureThreshold: 30
          livenessProbe:
            httpGet: { path: /health, port: http }
            periodSeconds: 10
            timeoutSeconds: 2
          readinessProbe:
            httpGet: { path: /ready, port: http }
            periodSeconds: 2
          resources:
            requests: { cpu: 10m, memory: 96Mi }
            limits: { memory: 256Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            # `hearsay kv import` copies its standard input here, to validate a backup before it writes.
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: tmp, emptyDir: {} }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: hearsay
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: hearsay }
