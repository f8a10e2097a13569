import { anyCluster, convert, web } from '../project.fixture';

const site = ['ports: ["80:3000"]', 'x-nestor: { domain: shop.example.com }'];
const withData = `${web(...site, 'volumes: [data:/data]')}volumes: { data: { x-nestor: { class: replicated, size: 2g } } }`;

it('serves a domain only through the ingress, and starts the new version first', () => {
  const { objects, services } = convert(web(...site), anyCluster);
  expect(objects.find(({ kind }) => kind === 'Ingress')).toMatchObject({
    spec: { tls: [{ hosts: ['shop.example.com'] }] },
  });
  expect(services[0]?.workload.spec).toMatchObject({ strategy: { rollingUpdate: { maxUnavailable: 0 } } });
  expect(JSON.stringify(services)).not.toMatch(/hostPort|LoadBalancer/);
});

it('gives a volume its class and size, and never lets two versions write to it', () => {
  const { objects, services, warnings } = convert(withData, anyCluster);
  expect(objects.find(({ kind }) => kind === 'PersistentVolumeClaim')).toMatchObject({
    spec: { storageClassName: 'replicated', resources: { requests: { storage: '2Gi' } } },
  });
  expect(services[0]?.workload.spec).toMatchObject({ strategy: { type: 'Recreate' } });
  expect(warnings.join()).not.toContain('x-nestor');
});

it('ignores x-nestor on the local cluster', () => {
  expect(convert(withData)).toEqual(convert(withData.replaceAll('x-nestor', 'x-other')));
});

it('passes the limits to the ingress', () => {
  const file = web('x-nestor: { domain: a.example, port: 80, max_body_size: 1k, timeout: 2m }');
  expect(convert(file, anyCluster).objects.find(({ kind }) => kind === 'Ingress')?.metadata.annotations).toMatchObject({
    'nginx.ingress.kubernetes.io/proxy-body-size': '1024',
    'nginx.ingress.kubernetes.io/proxy-read-timeout': '120',
  });
});

it('compresses by default, and changes only the Ingress when compression is turned off', () => {
  const [byDefault, turnedOff] = ['', ', compression: false'].map((key) =>
    convert(web(`x-nestor: { domain: a.example, port: 80${key} }`), anyCluster),
  );
  const values = [byDefault, turnedOff].map(
    (plan) =>
      plan?.objects.find(({ kind }) => kind === 'Ingress')?.metadata.annotations?.['ingress.nestor.dev/compression'],
  );
  expect(values).toEqual(['true', 'false']);
  expect(turnedOff?.services[0]?.workload).toEqual(byDefault?.services[0]?.workload);
  expect(JSON.stringify(byDefault?.services[0]?.workload)).not.toContain('compression');
});

it.each([
  ['redirect_from: b.example', 'b.example is in both domain and redirect_from'],
  ['redirect_from: api.example', 'also has the domain api.example'],
  ['redirect_from: www', 'a domain in lower case'],
  ['max_body_size: 1t', 'at most 512g'],
  ['timeout: 0s', 'from 1s to 24h'],
])('refuses %s', (key, message) => {
  const file = `services:
    web: { image: web, x-nestor: { port: 80, domain: [a.example, b.example], ${key} } }
    api: { image: web, x-nestor: { port: 80, domain: api.example } }`;
  expect(() => convert(file, anyCluster)).toThrow(message);
});

it('notes keys without a domain', () => {
  const { warnings } = convert(web('x-nestor: { domain: [], redirect_from: a.example }'), anyCluster);
  expect(warnings.join()).toContain('no effect without a domain');
});

it('asks for the port if the file does not show it', () => {
  expect(() => convert(web('x-nestor: { domain: a.example }'), anyCluster)).toThrow('add the key port');
});
