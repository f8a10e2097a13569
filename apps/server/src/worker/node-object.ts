import { resources, type Taint } from '#api';
import { type ObjectClient } from '#client';
import { findCondition, ignoring, isQualifiedName, isValidLabelValue, UserError } from '#machinery';

/** What `--node-label` and `--node-taint` ask for. */
export interface Registration {
  readonly labels: Record<string, string>;
  readonly taints: Taint[];
}

/** @throws UserError */
export function parseRegistration(labels: readonly string[], taints: readonly string[]): Registration {
  const parse = (flag: string, text: string, pattern: RegExp, form: string) => {
    const [match, key = '', value = '', effect = ''] = pattern.exec(text) ?? [];
    const [problem] =
      match === undefined ? [`it must have the form ${form}`] : [...isQualifiedName(key), ...isValidLabelValue(value)];
    if (problem !== undefined) throw new UserError(`${flag} ${text} is invalid: ${problem}`);
    return { key, value, effect };
  };
  const taint = /^([^=]*)(?:=(.*))?:(NoSchedule|PreferNoSchedule|NoExecute)$/;
  const taintForm = 'key[=value]:effect, with the effect NoSchedule, PreferNoSchedule or NoExecute';
  const pairs = labels.map((text) => parse('--node-label', text, /^([^=]*)=(.*)$/, 'key=value'));
  return {
    labels: Object.fromEntries(pairs.map(({ key, value }) => [key, value])),
    taints: taints.map((text) => parse('--node-taint', text, taint, taintForm) as Taint),
  };
}

/**
 * Creates the Node before its agent does, so that no pod is scheduled before the taints exist. As with the kubelet's flags, an
 * existing Node stays as it is.
 * @returns the commands that give an existing Node what it lacks
 */
export async function registerNode(
  client: ObjectClient,
  name: string,
  { labels, taints }: Registration,
): Promise<string[]> {
  const annotations = { 'volumes.kubernetes.io/controller-managed-attach-detach': 'true' };
  const wanted = { apiVersion: 'v1', kind: 'Node', metadata: { name, labels, annotations }, spec: { taints } } as const;
  if ((await ignoring(client.create(resources.nodes, wanted), 'AlreadyExists')) !== undefined) return [];
  const { metadata, spec } = await client.get(resources.nodes, { namespace: '', name });
  const format = ({ key, value = '', effect }: Taint): string => `${key}=${value}:${effect}`;
  return [
    ...Object.entries(labels)
      .filter(([key, value]) => metadata?.labels?.[key] !== value)
      .map(([key, value]) => `kubectl label node ${name} --overwrite ${key}=${value}`),
    ...taints
      .map(format)
      .filter((taint) => !spec?.taints?.map(format).includes(taint))
      .map((taint) => `kubectl taint node ${name} --overwrite ${taint}`),
  ];
}

/** Empty if the node is ready, and its agent has sent a heartbeat after `since`, which is a time on the node's own clock. */
export async function agentProblems(client: ObjectClient, name: string, since: number): Promise<string[]> {
  const lease = await ignoring(client.get(resources.leases, { namespace: 'kube-node-lease', name }), 'NotFound');
  if (!(Date.parse(lease?.spec?.renewTime ?? '') > since)) return ['its node agent has sent no heartbeat yet'];
  const ready = findCondition((await client.get(resources.nodes, { namespace: '', name })).status, 'Ready');
  return ready?.status === 'True' ? [] : [`its node is not ready: ${ready?.message ?? 'it has no status'}`];
}
