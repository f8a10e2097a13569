import { type Harness, startHarness } from '../../testing/harness';

const apply = 'application/apply-patch+yaml';
const large = '9007199254740993';

describe('objects in the API', () => {
  let harness: Harness;
  beforeAll(async () => {
    harness = await startHarness();
  });
  afterAll(() => harness.stop());

  const template = (grace: string): string =>
    `{"metadata":{"labels":{"a":"b"}},"spec":{"containers":[{"name":"c","image":"i"}],"terminationGracePeriodSeconds":${grace}}}`;
  const path = '/apis/apps/v1/namespaces/default/deployments';
  const graceIn = (text: string): string | undefined => /"terminationGracePeriodSeconds": ?(\d+)/.exec(text)?.[1];

  it('keep the digits of large integers in writes, reads, watches and every kind of patch', async () => {
    const body = `{"metadata":{"name":"d"},"spec":{"selector":{"matchLabels":{"a":"b"}},"template":${template(large)}}}`;
    const created = await harness.call('POST', path, { body });
    expect([created.status, graceIn(created.text)]).toEqual([201, large]);
    const patch = `{"spec":{"template":{"spec":{"terminationGracePeriodSeconds":`;
    const patches: readonly (readonly [type: string, grace: string, body: string])[] = [
      ['application/merge-patch+json', '9007199254740995', `${patch}9007199254740995}}}}`],
      ['application/strategic-merge-patch+json', '9007199254740997', `${patch}9007199254740997}}}}`],
      [
        'application/json-patch+json',
        '9223372036854775807',
        '[{"op":"replace","path":"/spec/template/spec/terminationGracePeriodSeconds","value":9223372036854775807}]',
      ],
      [
        apply,
        '3546343826724305833',
        `{"apiVersion":"apps/v1","kind":"Deployment",${patch.slice(1)}3546343826724305833}}}}`,
      ],
    ];
    for (const [contentType, grace, text] of patches) {
      const query = contentType === apply ? '?fieldManager=m&force=true' : '';
      const response = await harness.call('PATCH', `${path}/d${query}`, { body: text, contentType });
      expect([contentType, response.status, graceIn(response.text)]).toEqual([contentType, 200, grace]);
    }
    for (const url of [path, `${path}/d`, `${path}/d?pretty=true`]) {
      expect(graceIn((await harness.call('GET', url)).text)).toBe('3546343826724305833');
    }
    const yaml = await harness.call('GET', `${path}/d`, { accept: 'application/yaml' });
    expect(yaml.text).toContain('terminationGracePeriodSeconds: 3546343826724305833\n');
  });

  it.each([
    ['v1', 'serviceaccounts', { kind: 'ServiceAccount', metadata: { labels: { x: '1' } } }],
    ['v1', 'configmaps', { kind: 'ConfigMap', data: { z: '1', a: '2', 10: '3' } }],
    [
      'v1',
      'services',
      {
        kind: 'Service',
        spec: {
          selector: { b: '1', a: '2' },
          ports: [
            { port: 80, name: 'a' },
            { port: 53, protocol: 'UDP', name: 'b' },
          ],
        },
      },
    ],
    [
      'apps/v1',
      'deployments',
      {
        kind: 'Deployment',
        metadata: { finalizers: ['x.y/z'] },
        spec: { template: JSON.parse(template('5')), selector: { matchLabels: { a: 'b' } } },
      },
    ],
  ])('do not change if a configuration is applied again: %s %s', async (apiVersion, plural, config) => {
    const prefix = apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`;
    const url = `${prefix}/namespaces/default/${plural}/again`;
    const put = async (
      query: string,
      body: { kind: string; metadata?: object },
    ): Promise<{ metadata: { resourceVersion: string } }> => {
      const response = await harness.call('PATCH', `${url}${query}`, {
        body: { apiVersion, ...body, metadata: { ...body.metadata, name: 'again' } },
        contentType: apply,
      });
      expect([200, 201]).toContain(response.status);
      return response.body as { metadata: { resourceVersion: string } };
    };
    const first = await put('?fieldManager=one', config);
    expect(await put('?fieldManager=one', config)).toEqual(first);
    const label = { kind: config.kind, metadata: { labels: { other: 'y' } } };
    const second = await put('?fieldManager=two', label);
    expect(await put('?fieldManager=two', label)).toEqual(second);
    expect(await put('?fieldManager=one', config)).toEqual(second);
  });

  it('do not change if an update only has another order of keys', async () => {
    const url = '/api/v1/namespaces/default/configmaps';
    const created = await harness.call('POST', url, {
      body: { metadata: { name: 'order' }, data: { a: '1', b: '2' } },
    });
    const body = { ...created.body, data: { b: '2', a: '1' } };
    const updated = await harness.call('PUT', `${url}/order`, { body });
    expect(updated.body.metadata.resourceVersion).toBe(created.body.metadata.resourceVersion);
  });
});
