# For the path /relay, the pod resolves the name of its own Service and sends it a request, as it would to a database.
apiVersion: v1
kind: Pod
metadata: { name: web, labels: { app: web } }
spec:
  terminationGracePeriodSeconds: 1
  containers:
    - name: web
      image: nestor.local/node
      imagePullPolicy: IfNotPresent
      startupProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1, failureThreshold: 100 }
      readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 2 }
      command:
        - node
        - -e
        - |
          http.createServer(({ url, headers }, response) => {
            if (url === '/') return response.end('relayed');
            if (url === '/client') return response.end(headers['x-forwarded-for']);
            if (url === '/slow') return setTimeout(() => response.end('slow'), 2000);
            const fail = (error) => response.writeHead(500).end(error.message);
            new dns.Resolver().resolve4('web.default.svc.cluster.local', (error, addresses) => {
              if (error) return fail(error);
              http.get({ host: addresses[0], agent: false }, (body) => body.pipe(response)).once('error', fail);
            });
          }).listen(8080);
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80, targetPort: 8080 }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec:
  tls:
    - { hosts: [other.test], secretName: missing }
    - { hosts: [shop.test], secretName: shop }
  rules:
    - host: shop.test
      http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] }
