# A pod on each node, and one with hostNetwork. Responses are larger than the MTU, and have a text that captures look for.
apiVersion: v1
kind: ConfigMap
metadata: { name: confidential-name }
data:
  server.js: |
    const body = 'confidential-text'.repeat(500);
    const get = (url) => new Promise((resolve, reject) => {
      const options = { agent: false, signal: AbortSignal.timeout(5000) };
      require('http').get(url, options, (one) => resolve(require('stream/consumers').text(one))).on('error', reject);
    });
    // The path /a,b requests the hosts a and b.
    require('http').createServer(async (request, response) => {
      for (const host of request.url.slice(1).split(',').filter(Boolean)) {
        const text = await get(`http://${host}:8080`).catch(String);
        if (text !== body) return response.end(`${host}: ${text}`);
      }
      response.end(request.url === '/' ? body : 'ok');
    }).listen(8080);
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: pod }
spec:
  selector: { matchLabels: { app: pod } }
  template:
    metadata: { labels: { app: pod } }
    spec:
      terminationGracePeriodSeconds: 1
      volumes: [{ name: app, configMap: { name: confidential-name } }]
      containers:
        - name: web
          image: nestor.local/node
          imagePullPolicy: IfNotPresent
          command: [node, /app/server.js]
          volumeMounts: [{ name: app, mountPath: /app }]
---
apiVersion: v1
kind: Service
metadata: { name: confidential-name-pod }
spec:
  type: NodePort
  selector: { app: pod }
  ports: [{ port: 8080, nodePort: 30080 }]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: host }
spec:
  selector: { matchLabels: { app: host } }
  template:
    metadata: { labels: { app: host } }
    spec:
      terminationGracePeriodSeconds: 1
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      volumes: [{ name: app, configMap: { name: confidential-name } }]
      containers:
        - name: web
          image: nestor.local/node
          imagePullPolicy: IfNotPresent
          command: [node, /app/server.js]
          volumeMounts: [{ name: app, mountPath: /app }]
---
apiVersion: v1
kind: Service
metadata: { name: confidential-name-host }
spec:
  type: NodePort
  selector: { app: host }
  ports: [{ port: 8080, nodePort: 30081 }]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec: { defaultBackend: { service: { name: confidential-name-pod, port: { number: 8080 } } } }
