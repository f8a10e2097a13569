import { configMaps, type Harness, startHarness } from '../testing/harness';

const podTemplates = '/api/v1/namespaces/default/podtemplates';
const policies = '/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies';
const metadata = { name: 'a' };
const times = <T>(length: number, make: (index: number) => T): T[] => Array.from({ length }, (_, index) => make(index));

describe('limits of validation', () => {
  let harness: Harness;
  beforeAll(async () => (harness = await startHarness()));
  afterAll(() => harness.stop());

  it('shows only the first errors, and says so', async () => {
    const data = Object.fromEntries(times(22_000, (index) => [`${index}!`, '']));
    const { status, text, body } = await harness.call('POST', configMaps, { body: { metadata, data } });
    expect([status, text.length < 1 << 20]).toEqual([422, true]);
    expect(body.message).toMatch(/Too many: further errors are not shown\]$/);
  });

  it('shortens a large value in an error, and keeps the reason', async () => {
    const labels = { a: '!'.repeat(1 << 20) };
    const { text, body } = await harness.call('POST', configMaps, { body: { metadata: { ...metadata, labels } } });
    expect(text.length).toBeLessThan(200_000);
    expect(body.message).toContain('must be no more than 63 bytes');
  });

  it('refuses more nested objects than any stored object has', async () => {
    const template = { spec: { containers: times(10, () => ({ env: times(20_000, () => ({})) })) } };
    const { status, body } = await harness.call('POST', podTemplates, { body: { metadata, template } });
    expect([status, body.message]).toEqual([413, expect.stringContaining('limit is 100000 values')]);
  });

  it('stops compiling the expressions of a policy when they take too long together', async () => {
    const validations = times(400, (index) => ({ expression: `${index} > 0${' '.repeat(5000)}` }));
    const { status, body } = await harness.call('POST', policies, { body: { metadata, spec: { validations } } });
    expect([status, body.message]).toEqual([422, expect.stringContaining('validation stopped')]);
  });
});
