// What a release deploys. It has the values of variables, so a Release keeps it in a Secret, and has only its digest.
import { createHash, randomUUID } from 'node:crypto';
import { gunzipSync, gzipSync } from 'node:zlib';
import { errorMessage, UserError } from '#machinery';
import { recordedDependencies } from '../control/lifecycle';
import { servicesIn } from '../control/removal';
import { isWorkload } from '../state/project-objects';
import { type RecordContent } from '../state/records';
import { type FilesContent } from '../up/files-content';
import { checkContentShape } from './content-shape';

export const contentKey = 'v1.json.gz';
/** In base64, this still fits a message on the bus. */
const MAX_PACKED_BYTES = 700 << 10;
const MAX_UNPACKED_BYTES = 4 << 20;
/** One process carries out the releases of all teams, and parts of a rollout take quadratic time. */
const MAX_OBJECTS = 1000;
const MAX_DEPENDENCIES = 5000;
const limits = `${MAX_UNPACKED_BYTES >> 20} MiB, ${MAX_OBJECTS} objects and ${MAX_DEPENDENCIES} dependencies`;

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

/** Serializes and gzips the content for the Release's Secret. @throws UserError if it exceeds the controller's size limits */
export function packContent(content: Content): Buffer {
  // Viewers see the digest, and must not be able to test guessed passwords against it.
  const json = Buffer.from(JSON.stringify({ ...content, nonce: randomUUID() }));
  const packed = gzipSync(json);
  const fits = json.length <= MAX_UNPACKED_BYTES && packed.length <= MAX_PACKED_BYTES && isSmallEnough(content);
  if (fits) return packed;
  const size = `${Math.ceil(json.length / 1024)} KiB, and ${Math.ceil(packed.length / 1024)} KiB compressed`;
  throw new UserError(
    `the project is too large for a release, so nothing was deployed. It has ${size}; the limits are ${MAX_PACKED_BYTES >> 10} KiB compressed, ${limits}. Move large configs and secrets into an image, declare them as external, or split the project`,
  );
}

export function digestContent(packed: Buffer): string {
  return createHash('sha256').update(packed).digest('hex');
}

/** Others may edit the Secret, and must not get the author's rights for that. @throws UserError */
export function unpackContent(packed: Buffer, digest: string | undefined): Content {
  if (digestContent(packed) !== digest)
    throw new UserError('the Secret of this release was changed after its creation');
  let content: Content;
  try {
    content = JSON.parse(gunzipSync(packed, { maxOutputLength: MAX_UNPACKED_BYTES }).toString()) as Content;
  } catch (error) {
    // The parser's message quotes the content, and viewers can read the failure.
    const cause = error instanceof SyntaxError ? 'invalid JSON' : errorMessage(error);
    throw new UserError(`the content of this release is malformed: ${contentKey} must be gzipped JSON (${cause})`);
  }
  checkContentShape(content);
  requireSmallEnough(content);
  return content;
}

/** Bounds the controller's work, because any editor of a namespace can write a release's Secret or record by hand. @throws UserError */
export function requireSmallEnough(content: Content | RecordContent): void {
  if (JSON.stringify(content).length > MAX_UNPACKED_BYTES || !isSmallEnough(content))
    throw new UserError(`the controller takes at most ${limits}`);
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
