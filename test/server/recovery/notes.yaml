# A pod on host2 that writes a random note into its volume, unless there is one.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: notes }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
---
apiVersion: v1
kind: Pod
metadata: { name: notes }
spec:
  nodeSelector: { kubernetes.io/hostname: host2 }
  containers:
    - name: main
      image: nestor.local/node
      command:
        - node
        - -e
        - fs.existsSync('/data/note') || fs.writeFileSync('/data/note', crypto.randomUUID()); setInterval(Date, 1e6)
      volumeMounts: [{ name: data, mountPath: /data }]
  volumes: [{ name: data, persistentVolumeClaim: { claimName: notes } }]
