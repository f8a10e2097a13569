apiVersion: v1
kind: Pod
metadata: { name: on-kubelet, labels: { app: on-kubelet } }
spec:
  nodeSelector: { kubernetes.io/hostname: host3 }
  tolerations: [{ key: kubelet, operator: Exists }]
  terminationGracePeriodSeconds: 1
  containers:
    - name: main
      image: localhost/busybox:1
      imagePullPolicy: Never
      command: [sh, -c, 'echo kubelet >/tmp/index.html; echo started; exec httpd -f -h /tmp']
      ports: [{ containerPort: 80, hostPort: 8098 }]
---
apiVersion: v1
kind: Pod
metadata: { name: on-nestor, labels: { app: on-nestor } }
spec:
  nodeName: host1
  hostUsers: false
  terminationGracePeriodSeconds: 1
  containers:
    - name: main
      image: nestor.local/node
      command: [node, -e, 'http.createServer(({ socket }, out) => out.end(socket.remoteAddress)).listen(80, "0.0.0.0")']
---
apiVersion: v1
kind: Pod
metadata: { name: claims-device }
spec:
  nodeName: host1
  resourceClaims: [{ name: gpu, resourceClaimName: gpu }]
  containers: [{ name: main, image: nestor.local/node }]
---
apiVersion: v1
kind: Service
metadata: { name: on-kubelet }
spec: { selector: { app: on-kubelet }, ports: [{ port: 80 }] }
---
apiVersion: v1
kind: Service
metadata: { name: on-nestor }
spec: { selector: { app: on-nestor }, ports: [{ port: 80 }] }
