// What a release deploys. It has the values of variables, so a Release keeps it in a Secret, and has only its digest.
import { createHash, randomUUID } from 'node:crypto';
import { gunzipSync, gzipSync } from 'node:zlib';
import { UserError } from '#machinery';
import { recordedDependencies } from '../control/lifecycle';
import { servicesIn } from '../control/removal';
import { isWorkload } from '../state/project-objects';
import { type RecordContent } from '../state/records';
import { type FilesContent } from '../up/files-content';

export const contentKey = 'v1.json.gz';
/** In base64, this still fits a message on the bus. */
export const MAX_PACKED_BYTES = 700 << 10;
const MAX_UNPACKED_BYTES = 4 << 20;
/** One process carries out the releases of all teams, and parts of a rollout take quadratic time. */
const MAX_OBJECTS = 1000;
const MAX_DEPENDENCIES = 5000;

/** The flags that all releases have. */
export interface ReleaseFlags {
  /** Seconds. */
  readonly waitTimeout: number;
  /** False with `--no-rollback`: a failed release is not rolled back automatically. */
  readonly rollback?: boolean;
  /** False with `--no-snapshot`: skips the VolumeSnapshots that a release takes before it runs a Job. */
  readonly snapshot?: boolean;
  /** Ends the releases that run or wait, instead of waiting for them. */
  readonly replace?: boolean;
  /** The names of the risks that the author has accepted. */
  readonly accept?: readonly string[];
}

/** The objects of an earlier release. */
export interface RestoreContent extends RecordContent {
  readonly type: 'restore';
  readonly flags: ReleaseFlags & { readonly jobs: boolean };
}

/** One variable of whatever runs when the release starts. */
export interface VariableContent {
  readonly type: 'variable';
  readonly service: string;
  readonly name: string;
  /** Null removes the variable. */
  readonly value: string | null;
  /** For a service that has no Secret yet. */
  readonly salt: string;
  readonly flags: ReleaseFlags;
}

export type Content = FilesContent | RestoreContent | VariableContent;

/** Serializes and gzips the content for the Release's Secret. Returns undefined if it exceeds the controller's size limits. */
export function packContent(content: Content): Buffer | undefined {
  // Viewers see the digest, and must not be able to test guessed passwords against it.
  const json = Buffer.from(JSON.stringify({ ...content, nonce: randomUUID() }));
  const packed = gzipSync(json);
  const fits = json.length <= MAX_UNPACKED_BYTES && packed.length <= MAX_PACKED_BYTES && isSmallEnough(content);
  return fits ? packed : undefined;
}

export function digestContent(packed: Buffer): string {
  return createHash('sha256').update(packed).digest('hex');
}

/** Others may edit the Secret, and must not get the author's rights for that. @throws UserError, or the error of a parser */
export function unpackContent(packed: Buffer, digest: string): Content {
  if (digestContent(packed) !== digest)
    throw new UserError('the Secret of this release was changed after its creation');
  const content = JSON.parse(gunzipSync(packed, { maxOutputLength: MAX_UNPACKED_BYTES }).toString()) as Content;
  if (!['files', 'restore', 'variable'].includes(content.type) || typeof content.flags.waitTimeout !== 'number')
    throw new UserError('the servers do not understand this release; upgrade them, or use a command of their version');
  requireSmallEnough(content);
  return content;
}

/** Bounds the controller's work, because any editor of a namespace can write a release's Secret or record by hand. @throws UserError */
export function requireSmallEnough(content: Content | RecordContent): void {
  if (JSON.stringify(content).length > MAX_UNPACKED_BYTES || !isSmallEnough(content))
    throw new UserError(
      `the controller takes at most 4 MiB, ${MAX_OBJECTS} objects and ${MAX_DEPENDENCIES} dependencies`,
    );
}

function isSmallEnough(content: Content | RecordContent): boolean {
  if ('manifests' in content) {
    const members = content.manifests
      .filter(isWorkload)
      .flatMap((workload) => servicesIn(workload).map((name) => ({ name, workload })));
    if (content.manifests.length > MAX_OBJECTS || members.length > MAX_OBJECTS) return false;
    let dependencies = 0;
    for (const { name, workload } of members) {
      dependencies += (content.dependencies[name] ?? recordedDependencies(workload)).length;
      if (dependencies > MAX_DEPENDENCIES) return false;
    }
    return true;
  }
  if (content.type === 'variable') return true;
  const { objects, services, scheduled = [], dependencies } = content;
  const parts = [objects, services, scheduled, ...services.map(({ guests = [] }) => guests)].flat();
  const waits = [...services.map((one) => one.dependencies), ...Object.values(dependencies)].flat();
  return (
    parts.length <= MAX_OBJECTS &&
    Object.keys(dependencies).length <= MAX_OBJECTS &&
    waits.length <= 2 * MAX_DEPENDENCIES
  );
}
