# A pod on each node behind the ingress. For the path /relay, a pod resolves the name of its own Service and sends it a request.
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: web }
spec:
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: web
          image: nestor.local/node
          imagePullPolicy: IfNotPresent
          resources: { requests: { cpu: 200m, memory: 64Mi } }
          startupProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1, failureThreshold: 100 }
          command:
            - node
            - -e
            - |
              http.createServer(async (request, response) => {
                if (request.url !== '/relay') return response.end('ok');
                const fail = (error) => response.writeHead(500).end(error.message);
                new dns.Resolver().resolve4('web.default.svc.cluster.local', (error, addresses) => {
                  if (error) return fail(error);
                  http.get({ host: addresses[0], agent: false }, (body) => body.pipe(response)).once('error', fail);
                });
              }).listen(8080, () => console.log('listening'));
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80, targetPort: 8080 }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec: { defaultBackend: { service: { name: web, port: { number: 80 } } } }
