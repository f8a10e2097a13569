# What a version with volumes, dashboard and log service stores outside the cluster's state.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: notes }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
---
apiVersion: v1
kind: Pod
metadata: { name: writer }
spec:
  terminationGracePeriodSeconds: 0
  containers:
    - name: writer
      image: nestor.local/node
      command: [node, -e]
      args:
        - |
          fs.mkdirSync('/notes/2026');
          fs.writeFileSync('/notes/2026/note', 'Füße, 店', { mode: 0o640 });
          console.log('wrote a note: Füße, 店');
          console.error('ERROR nothing is wrong');
          setInterval(() => {}, 1000);
      volumeMounts: [{ name: notes, mountPath: /notes }]
  volumes: [{ name: notes, persistentVolumeClaim: { claimName: notes } }]
---
apiVersion: v1
kind: Secret
metadata:
  name: copied
  labels: { team: shop }
  annotations: { kapp.k14s.io/original: '{"stringData":{"password":"not a secret"}}' }
stringData: { password: not a secret }
