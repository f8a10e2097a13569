import fs from 'node:fs';
import path from 'node:path';
import { issueCertificate } from '#pki';
import { type ConnectTls } from '#store';
import { type Certificates, clientTls, makeCertificates } from '../store/certificates';
import { type SpawnCommand } from './spawn-command';
import { Disk } from './disk';
import { WallClock } from './wall-clock';

/** Where a member runs. Its network namespace has the same name. */
export interface MemberPlace {
  readonly name: string;
  readonly address: string;
  /** For data, on its own file system. */
  readonly directory: string;
  /** For configuration and logs, on a file system that is never filled. */
  readonly configDirectory: string;
}

/** The initial cluster of a new member, including itself. */
export interface Membership {
  readonly members: readonly MemberPlace[];
  readonly state: 'new' | 'existing';
}

/** Runs members of this project or of etcd. etcd must pass the same test, which shows that the checks are correct. */
export interface MemberKind {
  readonly tls?: ConnectTls;
  /**
   * Whether hashes of a revision are comparable right after a compaction. In etcd 3.4 they depend on the progress of the
   * compaction.
   */
  readonly hashesAnytime: boolean;
  clientUrl(place: MemberPlace): string;
  peerUrl(place: MemberPlace): string;
  prepare(place: MemberPlace): Promise<void>;
  launch(place: MemberPlace, membership: Membership): { command: SpawnCommand; env: Record<string, string> };
}

/** Log size that triggers a snapshot: one or two seconds of writes, so that members that were down for longer need a snapshot. */
const SNAPSHOT_BYTES = 64 * 1024;
const SNAPSHOT_ENTRIES = 100;

export const etcdMembers: MemberKind = {
  hashesAnytime: false,
  clientUrl: ({ address }) => `http://${address}:2379`,
  peerUrl: ({ address }) => `http://${address}:2380`,
  prepare: async () => undefined,
  launch(place, { members, state }) {
    const cluster = members.map((member) => `${member.name}=${this.peerUrl(member)}`).join(',');
    const [client, peer] = [this.clientUrl(place), this.peerUrl(place)];
    const command: SpawnCommand = [
      'etcd',
      ...['--name', place.name, '--data-dir', path.join(place.directory, 'etcd')],
      ...['--listen-client-urls', client, '--advertise-client-urls', client],
      ...['--listen-peer-urls', peer, '--initial-advertise-peer-urls', peer],
      ...['--initial-cluster', cluster, '--initial-cluster-state', state, '--initial-cluster-token', 'chaos'],
      ...['--snapshot-count', String(SNAPSHOT_ENTRIES)],
    ];
    return { command, env: {} };
  },
};

const DAY_MS = 86_400_000;
const LIFETIME_DAYS = 3;

export async function nestorMembers(): Promise<MemberKind> {
  // Valid for all times that the faults set wall clocks to.
  return new NestorMembers(await makeCertificates(LIFETIME_DAYS, Date.now() - DAY_MS));
}

class NestorMembers implements MemberKind {
  readonly tls: ConnectTls;
  readonly hashesAnytime = true;

  constructor(private readonly certificates: Certificates) {
    this.tls = clientTls(certificates);
  }

  clientUrl({ address }: MemberPlace): string {
    return `https://${address}:2379`;
  }

  peerUrl({ address }: MemberPlace): string {
    return `https://${address}:2380`;
  }

  async prepare({ name, address, configDirectory }: MemberPlace): Promise<void> {
    const { ca } = this.certificates;
    const subject = { commonName: name, dnsNames: [], ipAddresses: [address] };
    const usages = ['server', 'client'] as const;
    const request = { ...subject, usages, days: LIFETIME_DAYS };
    const pair = await issueCertificate(ca, request, Date.now() - DAY_MS);
    fs.writeFileSync(path.join(configDirectory, 'ca.crt'), ca.certificatePem, { mode: 0o600 });
    fs.writeFileSync(path.join(configDirectory, 'tls.crt'), pair.certificatePem, { mode: 0o600 });
    fs.writeFileSync(path.join(configDirectory, 'tls.key'), pair.keyPem, { mode: 0o600 });
  }

  launch(place: MemberPlace, { members, state }: Membership): { command: SpawnCommand; env: Record<string, string> } {
    const file = (name: string): string => path.join(place.configDirectory, name);
    const env = {
      ...new WallClock(place.configDirectory).env,
      ...new Disk(place.configDirectory).env,
      LOG_LEVEL: 'info',
      LISTEN_ADDRESS: `${place.address}:2379`,
      SERVING_CERT_FILE: file('tls.crt'),
      SERVING_KEY_FILE: file('tls.key'),
      CLIENT_CA_FILE: file('ca.crt'),
      STORE_SNAPSHOT_BYTES: String(SNAPSHOT_BYTES),
      STORE_DATA_DIR: path.join(place.directory, 'store'),
      STORE_NAME: place.name,
      STORE_CLIENT_URLS: this.clientUrl(place),
      STORE_PEER_URLS: this.peerUrl(place),
      STORE_PEER_LISTEN_ADDRESS: `${place.address}:2380`,
      STORE_INITIAL_CLUSTER: members.map((member) => `${member.name}=${this.peerUrl(member)}`).join(','),
      STORE_INITIAL_CLUSTER_STATE: state,
      STORE_INITIAL_CLUSTER_TOKEN: 'chaos',
      PEER_CERT_FILE: file('tls.crt'),
      PEER_KEY_FILE: file('tls.key'),
      PEER_CA_FILE: file('ca.crt'),
    };
    return {
      command: [process.execPath, ...Disk.preload, path.join(__dirname, '../../../dist/apps/store/main.js')],
      env,
    };
  }
}
