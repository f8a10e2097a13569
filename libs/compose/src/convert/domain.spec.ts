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
  expect(warnings.join()).toContain('stops the old version first');
});

it('ignores x-nestor on the local cluster', () => {
  expect(convert(withData)).toEqual(convert(withData.replaceAll('x-nestor', 'x-other')));
});

it('asks for the port if the file does not show it', () => {
  expect(() => convert(web('x-nestor: { domain: a.example }'), anyCluster)).toThrow('add the key port');
});
