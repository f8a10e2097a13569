import { setTimeout as sleep } from 'node:timers/promises';
import { type Condition, type IPAddress, type Service, type ServiceCIDR, type ServiceSpec, type Status } from '#api';
import { type TestResponse, type Harness, startHarness } from '../../testing/harness';

const networking = '/apis/networking.k8s.io/v1';
const services = '/api/v1/namespaces/default/services';

describe('addresses of Services', () => {
  let harness: Harness;
  beforeAll(async () => {
    harness = await startHarness();
  });
  afterAll(() => harness.stop());

  const create = (name: string, clusterIP?: string): Promise<TestResponse> =>
    harness.call('POST', services, { body: { metadata: { name }, spec: { clusterIP, ports: [{ port: 80 }] } } });
  const parentOf = async (address: string): Promise<unknown> =>
    (await harness.call('GET', `${networking}/ipaddresses/${address}`)).body.spec?.parentRef;
  /** The condition `Ready` of a ServiceCIDR, as soon as it has the status. */
  const ready = async (name: string, status: string): Promise<Condition> => {
    for (;;) {
      const { body } = await harness.call('GET', `${networking}/servicecidrs/${name}`);
      const condition = (body as ServiceCIDR).status?.conditions?.[0];
      if (condition?.status === status) return condition;
      await sleep(10);
    }
  };

  it('have an IPAddress, from the creation to the deletion of the Service', async () => {
    const { clusterIP = '' } = ((await create('web')).body as Service).spec ?? {};
    const { body } = await harness.call('GET', `${networking}/ipaddresses/${clusterIP}`);
    expect(body).toMatchObject({
      metadata: {
        name: clusterIP,
        labels: {
          'ipaddress.kubernetes.io/ip-family': 'IPv4',
          'ipaddress.kubernetes.io/managed-by': 'ipallocator.k8s.io',
        },
      },
      spec: { parentRef: { resource: 'services', namespace: 'default', name: 'web' } },
    });
    await harness.call('DELETE', `${services}/web`);
    expect(await parentOf(clusterIP)).toBeUndefined();
    expect(await parentOf('10.96.0.1')).toMatchObject({ name: 'kubernetes' });
  });

  it('are taken from all ServiceCIDRs that are ready, unless an IPAddress reserves them', async () => {
    expect(await ready('kubernetes', 'True')).toMatchObject({ message: 'Kubernetes Service CIDR is ready' });
    const extra = { metadata: { name: 'extra' }, spec: { cidrs: ['172.30.0.0/28'] } };
    const reserved = { metadata: { name: '172.30.0.3' }, spec: { parentRef: { resource: 'gateways', name: 'mine' } } };
    const refusal = async (address: string): Promise<string | undefined> =>
      ((await create('other', address)).body as Status).message;
    const outside = 'the provided network does not match the current range';
    expect(await refusal('172.30.0.2')).toContain(outside);
    await harness.call('POST', `${networking}/servicecidrs`, { body: extra });
    await harness.call('POST', `${networking}/ipaddresses`, { body: reserved });
    await ready('extra', 'True');
    expect((await create('there', '172.30.0.2')).status).toBe(201);
    expect(await refusal('172.30.0.3')).toContain('provided IP is already allocated');

    await harness.call('DELETE', `${networking}/servicecidrs/extra`);
    expect(await ready('extra', 'False')).toMatchObject({
      reason: 'Terminating',
      message:
        'There are still IPAddresses referencing the ServiceCIDR, please remove them or create a new ServiceCIDR',
    });
    expect(await refusal('172.30.0.4')).toContain(outside);
  });
});

describe('addresses of Services in a cluster with both IP families', () => {
  let harness: Harness;
  beforeAll(async () => {
    harness = await startHarness(undefined, { serviceCidrs: ['10.96.0.0/16', 'fd00:10:96::/112'] });
  });
  afterAll(() => harness.stop());

  const web = `${services}/web`;
  const patch = (spec: ServiceSpec): Promise<TestResponse> =>
    harness.call('PATCH', web, { contentType: 'application/merge-patch+json', body: { spec } });
  const familyOf = async (address = ''): Promise<string | undefined> => {
    const { body } = await harness.call('GET', `${networking}/ipaddresses/${address}`);
    return (body as IPAddress).metadata?.labels?.['ipaddress.kubernetes.io/ip-family'];
  };

  it('follow the policy of the Service', async () => {
    const spec: ServiceSpec = { ports: [{ port: 80 }], ipFamilyPolicy: 'PreferDualStack' };
    const { body } = await harness.call('POST', services, { body: { metadata: { name: 'web' }, spec } });
    const [first = '', second = ''] = (body as Service).spec?.clusterIPs ?? [];
    expect([first, second]).toEqual([expect.stringMatching(/^10\.96\./), expect.stringMatching(/^fd00:10:96::/)]);
    expect([await familyOf(first), await familyOf(second)]).toEqual(['IPv4', 'IPv6']);

    const released = (await patch({ ipFamilyPolicy: 'SingleStack' })).body as Service;
    expect(released.spec).toMatchObject({ clusterIP: first, clusterIPs: [first], ipFamilies: ['IPv4'] });
    expect(await familyOf(second)).toBeUndefined();

    const wanted = [first, 'fd00:10:96::77'];
    const added = (await patch({ ipFamilyPolicy: 'RequireDualStack', clusterIPs: wanted })).body as Service;
    expect(added.spec?.clusterIPs).toEqual(wanted);
    expect((await patch({ clusterIPs: [first, second] })).body.message).toContain('may not change once set');
    const taken = { metadata: { name: 'other' }, spec: { ports: [{ port: 80 }], clusterIP: 'fd00:10:96:0::77' } };
    expect((await harness.call('POST', services, { body: taken })).body.message).toContain(
      'provided IP is already allocated',
    );
  });

  it('come from both ranges of the default ServiceCIDR', async () => {
    const { body } = await harness.call('GET', `${networking}/servicecidrs/kubernetes`);
    expect((body as ServiceCIDR).spec?.cidrs).toEqual(['10.96.0.0/16', 'fd00:10:96::/112']);
  });
});
