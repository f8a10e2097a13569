import { chmodSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type PodSpec } from '#api';
import { replicated } from '#volumes/replicated';
import { type Setup } from '../../standalone/simulation/steps';
import { Database, PASSWORD } from '../database';
import { type Machines, POOL } from './machines';

export const CLAIM = 'default/data-postgres-0';

/** A row whose commit PostgreSQL has acknowledged. */
export interface Row {
  readonly id: string;
  /** Of the insert, which is a little before the commit. */
  readonly time: number;
  readonly host: string;
  /** The time of the first row of the same pod. */
  readonly podStart: number;
}

/** A row has its ID twice, because a page boundary of the WAL may split one of them. */
const INSERT = `insert into written select id, id from concat('row-', (extract(epoch from now()) * 1e6)::bigint) id returning id, '$POD'`;

/** Runs beside PostgreSQL, so that it also writes on a machine that is cut off. /var/log outlives a power cut. */
const WRITER = `trap exit TERM
while sleep 0.5; do
  { echo 'create table if not exists written (id text, again text);'
    while sleep 0.25; do [ -e /log/idle ] && echo || echo "${INSERT};"; done
  } | psql -qAt -v ON_ERROR_STOP=1 -h 127.0.0.1 -U postgres >>/log/rows
done & wait`;

function addWriter({ containers, volumes }: PodSpec): void {
  delete containers[0]!.readinessProbe;
  volumes!.push({ name: 'log', hostPath: { path: '/var/log/writer' } });
  containers.push({
    name: 'writer',
    image: 'postgres:18',
    command: ['sh', '-c', WRITER],
    env: [
      { name: 'PGPASSWORD', value: PASSWORD },
      { name: 'POD', valueFrom: { fieldRef: { fieldPath: 'metadata.uid' } } },
    ],
    volumeMounts: [{ name: 'log', mountPath: '/log' }],
  });
}

/** The database with a writer in its pod, which logs each acknowledged row on the pod's machine. */
export class DatabaseWithWriter extends Database {
  isWriting = true;

  constructor(private readonly machines: Machines) {
    super(machines.lab);
  }

  async install(host: string, { storageClass, standbys }: Setup): Promise<void> {
    // An upload to a namespace reaches the machines that join later, and backups have it.
    await this.importImage(host, '-n default');
    for (const one of this.lab.hosts) {
      mkdirSync(this.logOf(one));
      chmodSync(this.logOf(one), 0o777);
    }
    const isCustom = standbys !== 1 && storageClass !== 'local-path';
    const custom = {
      apiVersion: 'storage.k8s.io/v1',
      kind: 'StorageClass',
      metadata: { name: 'custom' },
      provisioner: replicated.driver,
      volumeBindingMode: 'WaitForFirstConsumer',
      parameters: {
        standbys: String(standbys),
        ...(storageClass === 'replicated-failover' && { failoverMaxAge: '1m' }),
      },
    };
    await this.apply(host, {
      size: '150Mi',
      storageClass: isCustom ? 'custom' : storageClass,
      editPod: addWriter,
      objects: [custom],
    });
  }

  setWriting(isWriting = !this.isWriting): void {
    this.isWriting = isWriting;
    for (const host of this.lab.hosts) {
      const marker = join(this.logOf(host), 'idle');
      if (isWriting) rmSync(marker, { force: true });
      else writeFileSync(marker, '');
    }
  }

  /** Of all pods so far, the oldest first. */
  acknowledged(): Row[] {
    const rows = this.lab.hosts.flatMap((host) => {
      const file = join(this.logOf(host), 'rows');
      const podStarts = new Map<string, number>();
      return [...(existsSync(file) ? readFileSync(file, 'utf8') : '').matchAll(/^(row-(\d+))\|(.+)\n/gm)].map(
        ([, id = '', microseconds, pod = '']) => {
          const time = Number(microseconds) / 1000;
          if (!podStarts.has(pod)) podStarts.set(pod, time);
          return { id, time, host, podStart: podStarts.get(pod)! };
        },
      );
    });
    return rows.sort((a, b) => a.time - b.time);
  }

  /** The IDs that the pod of the host's cluster returns. Undefined if it does not respond. */
  async visible(host: string): Promise<Set<string> | undefined> {
    const query = "timeout 15 kubectl exec postgres-0 -c postgres -- psql -Atc 'select id from written'";
    const { isSuccess, output } = await this.machines.attempt(host, query);
    return isSuccess ? new Set(output.split('\n')) : undefined;
  }

  /**
   * The IDs in the files of a host, without the help of Nestor or PostgreSQL.
   * @param subvolume a pattern for the shell. Absent: all subvolumes, and local volumes
   */
  async onDisk(host: string, subvolume?: string): Promise<Set<string>> {
    const local = '/var/lib/nestor/nodes/*/*-volumes /var/lib/nestor/server/restored-volumes';
    const folders = `${POOL}/data/volumes/*/${subvolume ?? `* ${local}`}`;
    const { output } = await this.machines.attempt(host, `LC_ALL=C grep -rashoP 'row-\\d{16}' ${folders} | sort -u`);
    return new Set(output.split('\n'));
  }

  private logOf(host: string): string {
    return join(this.lab.directory, host, 'log/writer');
  }
}
