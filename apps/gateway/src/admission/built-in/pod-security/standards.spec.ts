import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Container, type PodSpec } from '#api';
import { type Level, violationsOf } from './standards';

/** What kube-apiserver finds in a pod: the violations by the minor version with which they change. */
interface Finding extends Readonly<Record<'baseline' | 'restricted', Readonly<Record<string, string>>>> {
  readonly spec: PodSpec;
  readonly annotations?: Readonly<Record<string, string>>;
}

const findings = readFileSync(join(__dirname, 'violations.jsonl'), 'utf8')
  .trimEnd()
  .split('\n')
  .map((line) => JSON.parse(line) as Finding);

const confined = {
  allowPrivilegeEscalation: false,
  capabilities: { drop: ['ALL'] },
  runAsNonRoot: true,
  seccompProfile: { type: 'RuntimeDefault' },
};

function container(
  securityContext: Container['securityContext'] = confined,
  fields: Partial<Container> = {},
): Container {
  return { name: 'main', image: 'i', securityContext, ...fields };
}

function texts(spec: Partial<PodSpec>, level: Level = 'restricted', version = Infinity): string[] {
  const pod = { spec: { containers: [container()], ...spec } };
  return violationsOf(pod, { level, version }).map(({ reason, detail }) => `${reason} (${detail})`);
}

describe('Pod Security Standards', () => {
  it.each<[string, Partial<PodSpec>, string[]]>([
    ['nothing if a container has all required settings', {}, []],
    [
      'a container without settings',
      { containers: [container({})] },
      [
        'allowPrivilegeEscalation != false (container "main" must set securityContext.allowPrivilegeEscalation=false)',
        'unrestricted capabilities (container "main" must set securityContext.capabilities.drop=["ALL"])',
        'runAsNonRoot != true (pod or container "main" must set securityContext.runAsNonRoot=true)',
        'seccompProfile (pod or container "main" must set securityContext.seccompProfile.type to "RuntimeDefault" or "Localhost")',
      ],
    ],
    [
      'nothing if the pod has them for its containers',
      {
        securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
        containers: [container({ allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } })],
      },
      [],
    ],
    ['host namespaces', { hostNetwork: true, hostPID: true }, ['host namespaces (hostNetwork=true, hostPID=true)']],
    [
      'host ports',
      { containers: [container(confined, { ports: [{ containerPort: 1, hostPort: 2 }] })] },
      ['hostPort (container "main" uses hostPort 2)'],
    ],
    [
      'volumes of the node',
      {
        volumes: [
          { name: 'v', hostPath: { path: '/' } },
          { name: 'w', emptyDir: {} },
        ],
      },
      ['restricted volume types (volume "v" uses restricted volume type "hostPath")'],
    ],
    ['running as root', { securityContext: { runAsUser: 0 } }, ['runAsUser=0 (pod must not set runAsUser=0)']],
    [
      'other SELinux options',
      { containers: [container({ ...confined, seLinuxOptions: { type: 'spc_t', user: 'u' } })] },
      [
        'seLinuxOptions (container "main" set forbidden securityContext.seLinuxOptions: type "spc_t"; user may not be set)',
      ],
    ],
  ])('report %s', (_name, spec, expected) => {
    expect(texts(spec)).toEqual(expected);
  });

  it('depend on the level', () => {
    const spec = { containers: [container({ privileged: true })] };
    expect(texts(spec, 'privileged')).toEqual([]);
    expect(texts(spec, 'baseline')).toEqual([
      'privileged (container "main" must not set securityContext.privileged=true)',
    ]);
  });

  it('use the controls of the selected version', () => {
    const spec = { containers: [container({ ...confined, capabilities: { add: ['NET_ADMIN'] } })] };
    const detail = 'container "main" must not include "NET_ADMIN" in securityContext.capabilities.add';
    expect(texts(spec, 'restricted', 21)).toEqual([`non-default capabilities (${detail})`]);
    expect(texts(spec, 'restricted', 22)).toEqual([
      `unrestricted capabilities (container "main" must set securityContext.capabilities.drop=["ALL"]; ${detail})`,
    ]);
  });

  it.each(['baseline', 'restricted'] as const)('agree with kube-apiserver in all versions of %s', (level) => {
    for (const { spec, annotations, ...expected } of findings) {
      const pod = { metadata: { ...(annotations && { annotations }) }, spec };
      const found = Object.keys(expected[level]).map((version) => {
        const violations = violationsOf(pod, { level, version: Number(version) });
        return [version, violations.map(({ reason, detail }) => `${reason} (${detail})`).join(', ')];
      });
      expect({ spec, found: Object.fromEntries(found) as unknown }).toEqual({ spec, found: expected[level] });
    }
  });
});
