# Runs the service in a pod, with the one permission that it needs.
apiVersion: v1
kind: ServiceAccount
metadata: { name: pod-log, namespace: default }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: pod-log }
rules:
  - { apiGroups: [''], resources: [pods], verbs: [watch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: pod-log }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: pod-log }
subjects:
  - { kind: ServiceAccount, name: pod-log, namespace: default }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: pod-log, namespace: default }
spec:
  # Each replica gets every change.
  replicas: 1
  selector: { matchLabels: { app: pod-log } }
  template:
    metadata: { labels: { app: pod-log } }
    spec:
      serviceAccountName: pod-log
      containers:
        - name: pod-log
          image: pod-log:1
