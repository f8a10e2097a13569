import { type Container } from '#api';
import { type RawCall } from '#client';
import { causesOf, diagnose, type Inspection } from '#diagnosis';
import { apiError } from '#testing';
import { gather } from './gather';
import { investigate } from './investigate';

// The Job `migrate` in `shop` connects to `db` in `billing`, whose policy admits only its own pods. Only `shop` is diagnosed.

const now = Date.parse('2026-01-01T12:00:00Z');
const running = { running: { startedAt: new Date(now - 60_000).toISOString() } };

interface Case {
  readonly container?: Partial<Container>;
  readonly log?: string;
  /** The address on which the Job hangs. */
  readonly attempt?: string;
  readonly service?: object;
  readonly ingress?: object;
  readonly isForbidden?: boolean;
}

function pod(metadata: object, podIP: string, container: Partial<Container> = {}): object {
  const containerStatuses = [{ name: 'main', ready: true, restartCount: 0, state: running }];
  const status = { phase: 'Running', podIP, conditions: [{ type: 'Ready', status: 'True' }], containerStatuses };
  return { metadata, spec: { nodeName: 'node', containers: [{ name: 'main', ...container }] }, status };
}

async function causesWith({ container, log = '', attempt, service, ingress, isForbidden }: Case): Promise<string[]> {
  const ownerReferences = [{ apiVersion: 'batch/v1', kind: 'Job', name: 'migrate', controller: true }];
  const metadata = { namespace: 'billing', name: 'db', labels: { app: 'db', project: 'billing' } };
  const db = pod(metadata, '10.244.0.7');
  const lists: Record<string, object[]> = {
    'namespaces/shop/pods': [pod({ namespace: 'shop', name: 'migrate-1', ownerReferences }, '10.244.0.8', container)],
    'namespaces/billing/pods': [db],
    pods: [db],
    nodes: [{ metadata: { name: 'node' }, status: { conditions: [{ type: 'Ready', status: 'True' }] } }],
    services: [{ metadata, spec: { selector: { app: 'db' }, clusterIP: 'None', ...service } }],
    networkpolicies: [
      {
        metadata,
        spec: {
          podSelector: { matchLabels: { project: 'billing' } },
          ingress: [ingress ?? { from: [{ podSelector: {} }] }],
        },
      },
    ],
  };
  const client = {
    raw({ path }: RawCall) {
      if (isForbidden && !path.includes('/shop/')) return Promise.reject(apiError(403, 'Forbidden'));
      if (path.includes('/log?')) return Promise.resolve(log);
      return Promise.resolve({ items: lists[/\/v\d\/([^?]*)/.exec(path)?.[1] ?? ''] ?? [] } as never);
    },
  };
  const inspection: Inspection = {
    connectionAttempts: attempt === undefined ? [] : [{ host: attempt, port: 5432, retransmissions: 4 }],
  };
  const { causes } = await investigate(
    client,
    await gather(client, { namespaces: ['shop'], now }),
    (snapshot) => ({ causes: causesOf(diagnose(snapshot), { kind: 'Namespace', name: 'shop' }) }),
    (request) => Promise.resolve('pod' in request && request.pod === 'migrate-1' ? inspection : {}),
  );
  return causes.map(({ id, severity }) => `${severity} ${id}`);
}

const withUrl = (value: string) => ({ env: [{ name: 'DATABASE_URL', value }] });
const withClusterIp = { clusterIP: '10.96.0.5', ports: [{ port: 5432 }, { port: 9187 }] };
const openPort = { ports: [{ port: 5432 }] };

it.each<[string, Case]>([
  ['critical', { attempt: '10.244.0.7' }],
  ['critical', { attempt: '10.96.0.5', service: withClusterIp }],
  ['critical', { attempt: '10.244.0.7', container: withUrl('postgres://db.billing/shop') }],
  ['warning', { container: withUrl('postgres://db.billing:5432/shop') }],
  ['warning', { container: withUrl('postgres://db.billing/shop') }],
  ['warning', { container: withUrl('postgres://db.billing/shop'), service: withClusterIp }],
  ['warning', { log: 'waiting for db.billing:5432' }],
  ['warning', { log: 'dial tcp 10.244.0.7:5432: i/o timeout' }],
])('names the policy of another namespace as %s with %j', async (severity, example) => {
  expect(await causesWith(example)).toEqual([`${severity} ingress-blocked`]);
});

it.each<Case>([
  {},
  { container: withUrl('postgres://db.billing:5432/shop'), ingress: openPort },
  { container: withUrl('postgres://db.billing/shop'), ingress: openPort },
  { container: withUrl('postgres://db.billing/shop'), ingress: openPort, service: withClusterIp },
  { log: 'waiting for db.billing:5432', ingress: openPort },
])('finds nothing with %j', async (example) => {
  expect(await causesWith(example)).toEqual([]);
});

it.each<Case>([{ isForbidden: true }, { ingress: openPort }])(
  'names only the address that does not answer with %j',
  async (example) => {
    expect(await causesWith({ attempt: '10.244.0.7', ...example })).toEqual(['warning connection-hangs']);
  },
);
