# A namespace whose volume has paths that are too long for a backup, and whose hook fails with an escape code.
apiVersion: v1
kind: Namespace
metadata: { name: tenant }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: careless, namespace: tenant }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: deep, namespace: tenant }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
---
apiVersion: v1
kind: Pod
metadata:
  name: careless
  namespace: tenant
  annotations:
    post.hook.backup.velero.io/command: '["node", "-e", "console.error(`\\x1b[31m`); process.exit(1)"]'
spec:
  serviceAccountName: careless
  nodeSelector: { kubernetes.io/hostname: host1 }
  terminationGracePeriodSeconds: 1
  initContainers:
    - name: write
      image: nestor.local/node
      command: [node, -e]
      args:
        - |
          fs.mkdirSync('/data' + `/${'d'.repeat(200)}`.repeat(16), { recursive: true });
      volumeMounts: [{ name: data, mountPath: /data }]
  containers:
    - name: main
      image: nestor.local/node
      command: [node, -e, 'setInterval(Date, 1e6)']
      volumeMounts: [{ name: data, mountPath: /data }]
  volumes: [{ name: data, persistentVolumeClaim: { claimName: deep } }]
