import { type KeyValue } from './key-value-store';

/**
 * Copies the value out of the message in which it arrived. A cache may keep a value for months, and a view would keep the whole
 * message in memory: a page of 10,000 keys, or the 8 KiB that Node.js shares between small buffers.
 */
export function detachValue(kv: KeyValue): KeyValue {
  const { length, buffer } = kv.value;
  if (length === buffer.byteLength) return kv;
  const value = Buffer.allocUnsafeSlow(length);
  value.set(kv.value);
  return { ...kv, value };
}
