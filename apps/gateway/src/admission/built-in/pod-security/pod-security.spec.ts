import { type Namespace, type Pod } from '#api';
import { type ServedResource } from '../../../core/resources/served-resource';
import { type PodSecurityExemptions } from '../../../config';
import { type AdmissionRequest } from '../../admission';
import { podSecurityAdmission } from './pod-security';
import { defaultPodSecurityConfig } from './policy';

const pod = (name: string, spec: object): Pod => ({
  metadata: { name },
  spec: { containers: [{ name: 'main' }], ...spec },
});

/** The warnings when a namespace with pods gets the level `baseline`. */
async function warnings(pods: readonly Pod[]): Promise<string[]> {
  const found: string[] = [];
  const old: Namespace = { metadata: { name: 'n' } };
  await podSecurityAdmission(
    () => old,
    () => pods,
  ).validate?.({
    operation: 'UPDATE',
    resource: { definition: { group: '', plural: 'namespaces' } } as ServedResource,
    subresource: '',
    namespace: 'n',
    name: 'n',
    user: { name: 'jane', groups: [] },
    dryRun: false,
    object: { metadata: { name: 'n', labels: { 'pod-security.kubernetes.io/enforce': 'baseline' } } },
    old,
    warn: (message) => found.push(message),
  });
  return found;
}

const heading = 'existing pods in namespace "n" violate the new PodSecurity enforce level "baseline:latest"';

describe('warnings about existing pods', () => {
  it('are grouped and sorted', async () => {
    const pods = [pod('b', { hostPID: true }), pod('c', { hostIPC: true }), pod('a', { volumes: [{ hostPath: {} }] })];
    expect(await warnings(pods)).toEqual([heading, 'a: hostPath volumes', 'b (and 1 other pod): host namespaces']);
  });

  it('say how many pods were not checked', async () => {
    const pods = [...Array.from({ length: 3000 }, () => pod('a', {})), pod('b', { hostPID: true })];
    expect(await warnings(pods)).toEqual([
      'new PodSecurity enforce level only checked against the first 3000 of 3001 existing pods',
    ]);
  });
});

describe('exemptions', () => {
  const labels = { 'pod-security.kubernetes.io/enforce': 'baseline' };
  const namespace: Namespace = { metadata: { name: 'n', labels } };
  const request = (plural: string, object: Pod | Namespace, warn: (message: string) => void = () => undefined) =>
    ({
      operation: 'CREATE',
      resource: { definition: { group: '', plural }, groupResource: { group: '', resource: plural } },
      subresource: '',
      namespace: 'n',
      name: 'p',
      user: { name: 'jane', groups: [] },
      object,
      warn,
    }) as unknown as AdmissionRequest;
  const plugin = (exemptions: Partial<PodSecurityExemptions>) =>
    podSecurityAdmission(
      () => namespace,
      () => [],
      { ...defaultPodSecurityConfig, exemptions: { ...defaultPodSecurityConfig.exemptions, ...exemptions } },
    );
  const privileged = pod('p', { hostPID: true, runtimeClassName: 'vm' });

  it.each<[Partial<PodSecurityExemptions>]>([
    [{ usernames: ['jane'] }],
    [{ namespaces: ['n'] }],
    [{ runtimeClasses: ['vm'] }],
  ])('admit any pod: %j', async (exemptions) => {
    await expect(plugin({}).validate?.(request('pods', privileged))).rejects.toThrow('violates PodSecurity');
    await expect(plugin(exemptions).validate?.(request('pods', privileged))).resolves.toBeUndefined();
  });

  it('cause a warning about labels without effect', async () => {
    const found: string[] = [];
    await plugin({ namespaces: ['n'] }).validate?.(request('namespaces', namespace, (text) => found.push(text)));
    expect(found).toEqual([
      'namespace "n" is exempt from Pod Security, and the policy (enforce=baseline:latest) will be ignored',
    ]);
  });
});
