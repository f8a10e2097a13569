import path from 'node:path';
import { readPrivateFile, writeFileAtomically } from '#host';
import { type KeyPair } from './certificate-types';
import { createCa, crossSign } from './certificates';

/**
 * Machines that are at most one phase apart can talk to each other.
 * - `trust`: the old CA signs, and both are trusted.
 * - `reissue`: the new CA signs, and both are trusted.
 * - `drop`: only the new CA is trusted.
 * - `done`: as `drop`, and all machines are known to have followed.
 */
export const rotationPhases = ['trust', 'reissue', 'drop', 'done'] as const;
export type RotationPhase = (typeof rotationPhases)[number];

interface Succession {
  readonly oldPem: string;
  readonly next: KeyPair;
  /** The new CA's key, certified by the old CA. */
  readonly crossPem: string;
}

/** The replacement of the CAs in a directory of `ensurePki`. Has private keys. */
export interface CaRotation {
  /** Counts the rotations of a cluster, from 1. */
  readonly generation: number;
  readonly phase: RotationPhase;
  /** By the file name of the CA, without extension. */
  readonly cas: Readonly<Record<string, Succession>>;
}

const fileIn = (directory: string): string => path.join(directory, 'rotation.json');

/** Creates a successor for each CA. Writes nothing. */
export async function beginRotation(
  current: Readonly<Record<string, KeyPair>>,
  generation: number,
  now: number,
): Promise<CaRotation> {
  const successions = Object.entries(current).map(async ([name, old]) => {
    // With the old name, the cross-signed certificate would look self-signed.
    const next = await createCa(`${name === 'ca' ? 'kubernetes' : name}-${generation + 1}`, now);
    return [name, { oldPem: old.certificatePem, next, crossPem: crossSign(old, next, now) }] as const;
  });
  return { generation, phase: 'trust', cas: Object.fromEntries(await Promise.all(successions)) };
}

/** The bundle to trust for a CA. Undefined if the rotation does not replace this CA. */
export function bundleOf({ phase, cas }: CaRotation, name: string): string | undefined {
  const succession = cas[name];
  if (succession === undefined) return undefined;
  const { oldPem, next, crossPem } = succession;
  if (phase === 'trust') return oldPem + next.certificatePem + crossPem;
  return phase === 'reissue' ? next.certificatePem + oldPem + crossPem : next.certificatePem;
}

/** Undefined if the directory still has its first CAs. */
export async function readRotation(directory: string): Promise<CaRotation | undefined> {
  const text = await readPrivateFile(fileIn(directory));
  try {
    return text === undefined ? undefined : (JSON.parse(text) as CaRotation);
  } catch {
    // The parser's message may quote a key.
    throw new Error(`${fileIn(directory)} is not valid JSON; copy it from another server`);
  }
}

/** The one write that changes the phase. `installSigners` then brings the other files in line, also after a crash. */
export function writeRotation(directory: string, rotation: CaRotation): Promise<void> {
  return writeFileAtomically(fileIn(directory), JSON.stringify(rotation));
}

/** From the phase `reissue` on, replaces the files of the old CAs. `ensurePki` then reissues all certificates. */
export async function installSigners(directory: string, { phase, cas }: CaRotation): Promise<void> {
  if (phase === 'trust') return;
  for (const [name, { next }] of Object.entries(cas)) {
    for (const [extension, contents] of Object.entries({ key: next.keyPem, crt: next.certificatePem })) {
      const file = path.join(directory, `${name}.${extension}`);
      if ((await readPrivateFile(file)) !== contents) await writeFileAtomically(file, contents);
    }
  }
}
