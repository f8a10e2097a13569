import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { type Container, type PersistentVolumeClaim, type PodSpec, type StatefulSet } from '#api';
import { eventually } from '../tools/eventually';
import { type ServersLab, START_MS } from './servers-lab';

export const PASSWORD = 'change-me';

/** Sets the variables of PostgreSQL's clients. */
export const connection = `export PGUSER=postgres PGPASSWORD=${PASSWORD} PGCONNECT_TIMEOUT=3 PGHOST=$(kubectl get pod postgres-0 -o jsonpath={.status.podIP})`;

export interface DatabaseOptions {
  /** Of each claim. Default: `1Gi`. */
  readonly size?: string;
  /** Default: the cluster's default class. */
  readonly storageClass?: string;
  /** Puts the WAL on a second claim, so that the database is consistent only if both claims are from one moment. */
  readonly hasWalClaim?: boolean;
  readonly editPod?: (pod: PodSpec) => void;
  /** Objects to create before the database. */
  readonly objects?: readonly object[];
}

/** The PostgreSQL of examples/postgres, on the servers of a lab. */
export class Database {
  /** @param host where `start` runs the database */
  constructor(
    protected readonly lab: ServersLab,
    private readonly host = 'host1',
  ) {}

  /** Runs the database on its host, with the default storage class. Resolves when it accepts connections. */
  async start(): Promise<void> {
    const { host } = this;
    await this.importImage(host);
    await this.apply(host, { editPod: (pod) => (pod.nodeSelector = { 'kubernetes.io/hostname': host }) });
    await eventually(() => this.lab.sh(host, 'kubectl exec postgres-0 -c postgres -- pg_isready'), START_MS);
  }

  /** @param flags of `nestor image import` */
  async importImage(host: string, flags = ''): Promise<void> {
    await this.lab.sh(host, `examples/postgres/image.sh | nestor image import - postgres:18 ${flags}`);
  }

  /** Applies the example with the host's kubectl, and does not wait for the pod. */
  async apply(host: string, options: DatabaseOptions): Promise<void> {
    const example = readFileSync(join(__dirname, '../../examples/postgres/postgres.yaml'), 'utf8');
    const objects = parseAllDocuments(example).map((document) => document.toJS() as { kind: string });
    const { spec } = objects.find(({ kind }) => kind === 'StatefulSet') as StatefulSet;
    const pod = spec!.template.spec!;
    const claims = spec!.volumeClaimTemplates!;
    const claim = claims[0]!.spec!;
    claim.storageClassName = options.storageClass;
    if (options.size !== undefined) claim.resources = { requests: { storage: options.size } };
    if (options.hasWalClaim === true) addWalClaim(claims, pod.initContainers![0]!, pod.containers[0]!);
    options.editPod?.(pod);
    const file = join(this.lab.directory, 'postgres.json');
    const items = [...(options.objects ?? []), ...objects];
    writeFileSync(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
    await this.lab.sh(host, `kubectl apply -f ${file}`);
  }

  /** Runs psql on host1, through `kubectl port-forward`. */
  async query(sql: string): Promise<string> {
    const forwarding = this.lab.start('host1', 'exec kubectl port-forward postgres-0 :5432');
    try {
      const port = await forwarding.printed(/(?<=127\.0\.0\.1:)\d+(?= )/);
      const psql = `PGPASSWORD=${PASSWORD} psql --host 127.0.0.1 --port ${port} --username postgres -Atc '${sql}'`;
      return (await this.lab.sh('host1', psql)).trim();
    } finally {
      await forwarding.stop();
    }
  }
}

function addWalClaim(claims: PersistentVolumeClaim[], initdb: Container, server: Container): void {
  claims.push({ ...claims[0], metadata: { name: 'wal' } });
  for (const { volumeMounts } of [initdb, server]) volumeMounts!.push({ name: 'wal', mountPath: '/wal' });
  initdb.command = initdb.command!.map((word) => word.replace('initdb ', '$&--waldir=/wal/wal '));
}
