import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type VolumeSummary } from '#servers-api';
import { eventually } from '../../tools/eventually';
import { connection, Database } from '../database';
import { type HostCommand, type LabOptions, ServersLab, START_MS } from '../servers-lab';

export { connection };

export const DISK = '/var/lib/disk';
/** As Nestor mounts the file of a pool. */
const mountDisk = `mount -o loop,noatime,nodiscard ${DISK}.img ${DISK}; losetup --direct-io=on $(findmnt -no SOURCE ${DISK})`;

/** Three servers with pools, and the PostgreSQL of examples/postgres. */
export class VolumeLab {
  /** Where commands and clients run. */
  client = 'host1';

  private constructor(readonly servers: ServersLab) {}

  static async create(options: LabOptions = {}): Promise<VolumeLab> {
    return new VolumeLab(await ServersLab.create(3, options));
  }

  async formCluster(flags: string): Promise<void> {
    const { servers } = this;
    const token = await servers.init('host1', `--runtime native ${flags}`);
    await Promise.all(servers.hosts.slice(1).map((host) => servers.join(host, token)));
  }

  /** Gives each host a btrfs disk at `DISK`. It is a sparse file, so that large pools fit on this machine. */
  async addDisks(gigabytes: number): Promise<void> {
    for (const host of this.servers.hosts)
      await this.servers.sh(
        host,
        `mkdir ${DISK}; truncate -s ${gigabytes}G ${DISK}.img; mkfs.btrfs -q ${DISK}.img; ${mountDisk}`,
      );
  }

  /** Starts a host with such a disk after a crash. */
  async bootWithDisk(host: string): Promise<void> {
    await this.servers.boot(host);
    await this.servers.sh(host, mountDisk);
  }

  async reboot(host: string): Promise<void> {
    await this.bootWithDisk(host);
    this.servers.startServer(host);
  }

  readonly sh = async (script: string): Promise<string> => (await this.servers.sh(this.client, script)).trim();

  /** Repeats `check` until it passes. It is called once a second at most, because each command is a process. */
  async until<T>(check: () => Promise<T>, limitMs = START_MS / 2): Promise<T> {
    const slowly = (): Promise<T> =>
      check().catch((error: unknown) => new Promise((_, reject) => setTimeout(reject, 1_000, error)));
    return eventually(slowly, limitMs).catch(async (error: Error) => {
      const state = await this.sh(
        'kubectl get replicatedvolumes -o custom-columns=:.spec,:.status; kubectl events -A | tail',
      ).catch(String);
      throw new Error(`${error.message}\n${state}\n${this.servers.logs(4)}`);
    });
  }

  apply(manifest: string | object): Promise<string> {
    const file = join(this.servers.directory, 'manifest.yaml');
    writeFileSync(file, typeof manifest === 'string' ? manifest : JSON.stringify(manifest));
    return this.sh(`kubectl apply -f ${file}`);
  }

  async importImage(): Promise<void> {
    const image = join(this.servers.directory, 'postgres.tar');
    await this.sh(`examples/postgres/image.sh >${image}`);
    await Promise.all(
      this.servers.hosts.map((host) => this.servers.sh(host, `nestor image import ${image} postgres:18`)),
    );
  }

  async startDatabase(storageClass: string, size: string, hasWalClaim = false): Promise<void> {
    await new Database(this.servers).apply(this.client, { storageClass, size, hasWalClaim });
    await this.query('create table written (n serial primary key, at timestamptz default clock_timestamp())');
  }

  /** Waits until the database responds. */
  query(sql: string): Promise<string> {
    return this.until(() => this.sh(`${connection}; psql -Atc "${sql}"`));
  }

  /** Inserts rows through one connection, until that fails. Prints the time of each row that is acknowledged. */
  async startWriter(): Promise<HostCommand> {
    const insert = 'insert into written default values returning floor(extract(epoch from at) * 1000);';
    const writer = this.servers.start(
      this.client,
      `${connection}; exec bash -c 'exec psql -qAt -v ON_ERROR_STOP=1 < <(while sleep 0.05; do echo "${insert}"; done)'`,
    );
    await writer.printed(/^\d+\n/);
    return writer;
  }

  /** The times of the rows that the writer has had acknowledged, and that the database lacks. */
  async lostRows(writer: HostCommand): Promise<number[]> {
    const stored = new Set((await this.query('select floor(extract(epoch from at) * 1000) from written')).split('\n'));
    return writer.stdout
      .trim()
      .split('\n')
      .filter((time) => !stored.has(time))
      .map(Number);
  }

  async volume(claim = 'default/data-postgres-0'): Promise<VolumeSummary> {
    return (JSON.parse(await this.sh('nestor volume list -o json')) as VolumeSummary[]).find(
      (one) => one.claim === claim,
    )!;
  }

  /** Waits until the standbys have everything that was written before the call. */
  replicated(claim?: string, limitMs?: number): Promise<VolumeSummary> {
    const start = Date.now();
    return this.until(async () => {
      const waited = (Date.now() - start) / 1000;
      const volume = await this.volume(claim);
      // A copy is reported as current until the next snapshot.
      const ages = volume.standbys.map(({ ageSeconds }) => (ageSeconds === 0 ? 7 : (ageSeconds ?? Infinity)));
      expect(ages).not.toEqual([]);
      expect(Math.max(...ages)).toBeLessThan(waited);
      return volume;
    }, limitMs);
  }

  /** Moves the commands and clients to another host. */
  avoid(host: string): void {
    this.client = this.servers.hosts.find((one) => one !== host)!;
  }

  async runsOn(host: string): Promise<void> {
    await this.until(async () =>
      expect(await this.sh('kubectl get pod postgres-0 -o wide')).toMatch(new RegExp(`Running .* ${host} `)),
    );
  }

  /** Starts a pod with the claim's name, which has it at /data. */
  async startPod(name: string, storageClassName?: string, claim: object = {}): Promise<void> {
    const spec = {
      storageClassName,
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage: '32Mi' } },
      ...claim,
    };
    if (storageClassName)
      await this.apply({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name }, spec });
    await this.apply(
      `{ apiVersion: v1, kind: Pod, metadata: { name: ${name} }, spec: { terminationGracePeriodSeconds: 1,
      containers: [{ name: main, image: 'postgres:18', command: [sleep, infinity], volumeMounts: [{ name: data, mountPath: /data }] }],
      volumes: [{ name: data, persistentVolumeClaim: { claimName: ${name} } }] } }`.replace(/^/, '---\n'),
    );
    await this.until(() => this.inPod(name, 'true'));
  }

  inPod(name: string, script: string): Promise<string> {
    return this.sh(`kubectl exec ${name} -- sh -ec '${script}'`);
  }
}
