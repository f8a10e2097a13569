import { busHeartbeatLease, resources, type Taint } from '#api';
import { type ObjectClient } from '#client';
import {
  findCondition,
  ignoring,
  isQualifiedName,
  isValidLabelValue,
  pollUntil,
  scaleTimeout,
  systemClock,
  UserError,
} from '#machinery';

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

/** A kubelet renews its Lease every 10 s. */
const HEARTBEAT_MS = scaleTimeout(12_000);

async function readHeartbeat(client: ObjectClient, name: string): Promise<string | undefined> {
  const lease = await ignoring(client.get(resources.leases, { namespace: 'kube-node-lease', name }), 'NotFound');
  return lease?.spec?.renewTime;
}

/** Whether an agent sends this node's heartbeats. Ready alone does not show that: it stays True for a while after the agent has stopped. */
export async function hasRunningAgent(client: ObjectClient, name: string, signal: AbortSignal): Promise<boolean> {
  const isReady = async (): Promise<boolean> => {
    const node = await ignoring(client.get(resources.nodes, { namespace: '', name }), 'NotFound');
    return findCondition(node?.status, 'Ready')?.status === 'True';
  };
  if (!(await isReady())) return false;
  const lease = await ignoring(client.get(resources.leases, { namespace: 'kube-node-lease', name }), 'NotFound');
  if (lease?.spec?.leaseDurationSeconds === busHeartbeatLease.durationSeconds) {
    // Only the node controller gets this agent's heartbeats, so a node that stays Ready counts as running.
    const polling = { timeoutMs: HEARTBEAT_MS, intervalMs: 500, signal };
    return !(await pollUntil(systemClock, polling, async () => !(await isReady())));
  }
  const last = lease?.spec?.renewTime;
  const isRenewed = async (): Promise<boolean> => (await readHeartbeat(client, name)) !== last;
  return Boolean(await pollUntil(systemClock, { timeoutMs: HEARTBEAT_MS, intervalMs: 500, signal }, isRenewed));
}

/** Empty if the node is ready, and its agent has sent a heartbeat after `since`, which is a time on the node's own clock. */
export async function agentProblems(client: ObjectClient, name: string, since: number): Promise<string[]> {
  if (!(Date.parse((await readHeartbeat(client, name)) ?? '') > since))
    return ['its node agent has sent no heartbeat yet'];
  const ready = findCondition((await client.get(resources.nodes, { namespace: '', name })).status, 'Ready');
  return ready?.status === 'True' ? [] : [`its node is not ready: ${ready?.message ?? 'it has no status'}`];
}
