import { status } from '@grpc/grpc-js';
import { LengthPrefixedReader } from '#machinery';
import { RpcError } from '../status';

/** Length of the prefix of a gRPC message: the compressed flag and a 32-bit length. */
export const PREFIX_BYTES = 5;

/** Splits a request body into gRPC messages. `next` throws RpcError with grpc-go's message. */
export class MessageReader extends LengthPrefixedReader {
  constructor(maxBytes: number) {
    super(PREFIX_BYTES, (prefix) => {
      if (prefix[0] !== 0) {
        throw new RpcError(status.INTERNAL, 'grpc: compressed flag set with identity or empty encoding');
      }
      const length = prefix.readUInt32BE(1);
      if (length <= maxBytes) return length;
      const text = `grpc: received message larger than max (${length} vs. ${maxBytes})`;
      throw new RpcError(status.RESOURCE_EXHAUSTED, text);
    });
  }
}

/** The prefix of an uncompressed message. */
export function messagePrefix(bytes: number): Buffer {
  const prefix = Buffer.allocUnsafe(PREFIX_BYTES);
  prefix[0] = 0;
  prefix.writeUInt32BE(bytes, 1);
  return prefix;
}

export function framedMessage(message: Uint8Array): Buffer {
  return Buffer.concat([messagePrefix(message.length), message]);
}
