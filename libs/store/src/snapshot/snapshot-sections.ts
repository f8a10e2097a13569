import { type Alarm } from '../alarms';
import { writeAuthState } from '../auth/auth-codec';
import { ByteWriter } from '../byte-writer';
import { encodeHeader, headerCrc, type Identity } from '../file-header';
import { crc32 } from '../checksums';
import { appendFrame } from '../frame';
import { encodeMembership } from '../membership/member-codec';
import { type Lease } from '../mvcc/leases';
import { type Tree } from '../mvcc/keyspace';
import { type Version } from '../mvcc/version';
import { type StateMachine } from '../state-machine';
import { ALARM_CORRUPT, SectionType } from './snapshot-file';

/** Limits for one section: half a millisecond of work. */
const SECTION_BYTES = 256 * 1024;
const SECTION_VERSIONS = 2_000;

/**
 * The state at one applied index. Only the tree is shared with the live state, which copies nodes before it changes
 * them.
 */
export interface CapturedState {
  readonly index: number;
  readonly term: number;
  readonly revision: number;
  readonly compactRevision: number;
  readonly leases: readonly Pick<Lease, 'id' | 'ttl' | 'remaining'>[];
  /** Encoded; undefined: a single-member store without a membership. */
  readonly membership: Buffer | undefined;
  /** Encoded; undefined: no users or roles have ever been configured. */
  readonly auth: Buffer | undefined;
  readonly alarms: readonly Alarm[];
  readonly tree: Tree;
}

/** Captures the state synchronously. The caller must hold compaction until the snapshot has been written. */
export function captureState(machine: StateMachine): CapturedState {
  return {
    index: machine.appliedIndex,
    term: machine.appliedTerm,
    revision: machine.keyspace.revision,
    compactRevision: machine.keyspace.compactRevision,
    leases: Array.from(machine.leases.all(), ({ id, ttl, remaining }) => ({ id, ttl, remaining })),
    membership: machine.membership.isEmpty ? undefined : encodeMembership(machine.membership),
    auth: authOf(machine),
    alarms: machine.alarms.list(),
    tree: machine.keyspace.cloneTree(),
  };
}

function authOf({ auth }: StateMachine): Buffer | undefined {
  if (auth.revision === 1 && !auth.isEnabled) return undefined;
  const writer = new ByteWriter();
  writeAuthState(writer, auth);
  return writer.toBuffer();
}

/**
 * A snapshot's bytes: the header and the sections. Each buffer is valid until the next one is requested.
 *
 * @param isKept buffers stay valid, and versions refer to them from now on, which frees their previous memory
 */
export function* snapshotSections(identity: Identity, captured: CapturedState, isKept = false): Generator<Buffer> {
  const header = encodeHeader('snapshot', {
    clusterId: identity.clusterId,
    memberId: identity.memberId,
    position: BigInt(captured.index),
    detail: BigInt(captured.term),
    previousCrc: 0,
  });
  const salt = headerCrc(header);
  const writer = new ByteWriter(2 * SECTION_BYTES);
  let crc = salt;
  const section = (type: number, body: () => void): Buffer => {
    writer.reset();
    crc = appendFrame(writer, { type, after: { crc, salt, checksum: crc32 } }, body);
    return isKept ? writer.toBuffer() : writer.view();
  };

  yield header;
  yield section(SectionType.state, () => writeState(writer, captured));
  const { membership } = captured;
  if (membership !== undefined) yield section(SectionType.membership, () => writer.raw(membership));
  const { auth, alarms } = captured;
  if (auth !== undefined) yield section(SectionType.auth, () => writer.raw(auth));
  if (alarms.length > 0) yield section(SectionType.alarms, () => writeAlarms(writer, alarms));
  const heads: Iterator<Version, undefined> = captured.tree.values();
  let versions = chainOf(heads.next().value);
  let keys = 0;
  while (versions.length > 0) {
    const [moved, places]: [Version[], number[]] = [[], []];
    const hasRoom = (): boolean => moved.length < SECTION_VERSIONS && writer.length < SECTION_BYTES;
    const memory = section(SectionType.keys, () => {
      while (versions.length > 0 && hasRoom()) {
        // A key whose versions do not fit continues in the next section, where its name is repeated.
        writer.key(versions[0]!.key);
        writer.varint(versions.length);
        while (versions.length > 0 && hasRoom()) {
          const version = versions.pop()!;
          moved.push(version);
          places.push(version.write(writer));
        }
        if (versions.length > 0) return;
        keys++;
        versions = chainOf(heads.next().value);
      }
    });
    if (isKept) for (const [at, version] of moved.entries()) version.moveTo(memory, places[at]!);
    yield memory;
  }
  yield section(SectionType.end, () => writer.varint(keys));
}

function writeState(writer: ByteWriter, captured: CapturedState): void {
  writer.varint(captured.revision);
  // -1 means never compacted.
  writer.varint(captured.compactRevision + 1);
  writer.varint(captured.leases.length);
  for (const { id, ttl, remaining } of captured.leases) {
    writer.u64(id);
    writer.varint(ttl);
    writer.varint(remaining);
  }
}

function writeAlarms(writer: ByteWriter, alarms: readonly Alarm[]): void {
  for (const { type, memberId } of alarms) {
    writer.u8(type === 'corrupt' ? ALARM_CORRUPT : 0);
    writer.u64(memberId);
  }
}

/** A key's versions, newest first. */
function chainOf(head: Version | undefined): Version[] {
  const versions: Version[] = [];
  for (let version = head; version !== undefined; version = version.previous) versions.push(version);
  return versions;
}
