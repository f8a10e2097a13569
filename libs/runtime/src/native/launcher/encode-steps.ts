/** A step of the launcher or syscall helper: a verb and its arguments. `perl/steps.pl` and `perl/syscall-helper.pl` define the verbs. */
export type Step = readonly [verb: string, ...values: readonly (string | number | Uint8Array)[]];

/**
 * Encodes steps as nested lists of byte strings, each preceded by its length in four bytes, so that no value can inject another
 * step.
 */
export function encodeSteps(steps: readonly Step[]): Buffer {
  return Buffer.concat(steps.map((step) => counted(Buffer.concat(step.map((value) => counted(bytesOf(value)))))));
}

function bytesOf(value: string | number | Uint8Array): Uint8Array {
  return typeof value === 'object' ? value : Buffer.from(String(value));
}

/** Prefixes bytes with their length in four bytes, big endian. */
export function counted(bytes: Uint8Array): Buffer {
  const length = Buffer.alloc(4);
  length.writeUInt32BE(bytes.length);
  return Buffer.concat([length, bytes]);
}
