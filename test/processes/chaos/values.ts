import { type StoreError } from '#store';

/** Encodes a number in decimal, padded with spaces to `bytes`. */
export function encodeValue(value: number, bytes = 0): Buffer {
  return Buffer.from(String(value).padEnd(bytes));
}

export function decodeValue(value: Uint8Array): number {
  return Number(Buffer.from(value).toString());
}

/** Whether a failed request was never sent, so that no member can have applied it. */
export function wasNeverSent(error: StoreError): boolean {
  return error.message.startsWith('no connection to the store');
}
