# kubectl create secret generic chat --from-literal=HEARSAY_SECRET="$(openssl rand -base64 32)"
# kubectl apply -f examples/chat/kubernetes.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: chat
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: chat-finds-its-pods
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: chat-finds-its-pods
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: chat-finds-its-pods }
subjects:
  - { kind: ServiceAccount, name: chat }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: chat
spec:
  replicas: 3
  strategy:
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }
  selector:
    matchLabels: { app: chat }
  template:
    metadata:
      labels: { app: chat }
    spec:
      serviceAccountName: chat
      # With the container's securityContext, this meets the Pod Security level "restricted".
      securityContext:
        runAsNonRoot: true
        # The image's user "node". The kubelet can verify only a numeric user.
        runAsUser: 1000
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: chat
          image: hearsay-chat:latest
          imagePullPolicy: IfNotPresent
          envFrom:
            - secretRef: { name: chat }
          ports:
            - { name: http, containerPort: 3000 }
            - { name: gossip-udp, containerPort: 7946, protocol: UDP }
            - { name: gossip-tcp, containerPort: 7946, protocol: TCP }
          readinessProbe:
            httpGet: { path: /ready, port: http }
            periodSeconds: 1
          # Delays SIGTERM, because requests still arrive until every proxy has removed the pod.
          lifecycle:
            preStop:
              sleep: { seconds: 5 }
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
