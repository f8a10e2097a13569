import { CLASS_IN, types } from './constants';
import { lowerCase, readName, WireError } from './names';
import { readRecord } from './records';

export interface Query {
  readonly id: number;
  readonly isRecursionDesired: boolean;
  readonly isCheckingDisabled: boolean;
  /** Lower case. */
  readonly name: string;
  readonly type: number;
  readonly isInternet: boolean;
  /** The question section as received. Responses repeat it with the same case, which some clients check ("0x20"). */
  readonly question: Buffer;
  readonly edns?: { readonly udpSize: number; readonly version: number; readonly isDnssecOk: boolean };
  /** The whole message, for forwarding. */
  readonly message: Buffer;
}

export type ParsedQuery =
  | { readonly kind: 'query'; readonly query: Query }
  /** Answered with an error code only. */
  | { readonly kind: 'bad'; readonly id: number; readonly rcode: 'FORMERR' | 'NOTIMP'; readonly opcode: number }
  /** Not served: a response, or shorter than a header. */
  | { readonly kind: 'ignore' };

const HEADER = 12;
/** Queries need no more; parsing thousands of records would only cost time. */
const MAX_EXTRA_RECORDS = 16;
/** Queries are much shorter. Over TCP a client could send up to 64 KiB. */
const MAX_QUERY = 4096;

/** Parses a message of a client. Never throws: any input gives one of the three results. */
export function parseQuery(message: Buffer): ParsedQuery {
  if (message.length < HEADER) return { kind: 'ignore' };
  const id = message.readUInt16BE(0);
  const flags = message.readUInt16BE(2);
  if ((flags & 0x8000) !== 0) return { kind: 'ignore' };
  const opcode = (flags >> 11) & 15;
  if (opcode !== 0) return { kind: 'bad', id, opcode, rcode: 'NOTIMP' };
  const bad = { kind: 'bad', id, opcode, rcode: 'FORMERR' } as const;
  const extra = message.readUInt16BE(6) + message.readUInt16BE(8) + message.readUInt16BE(10);
  if (message.readUInt16BE(4) !== 1 || extra > MAX_EXTRA_RECORDS || message.length > MAX_QUERY) return bad;
  try {
    const { name, end, length } = readName(message, HEADER);
    // A question cannot be compressed: no name precedes it, and responses copy it by its length.
    if (end + 4 > message.length || end - HEADER !== length) return bad;
    let edns: Query['edns'];
    for (let i = 0, at = end + 4; i < extra; i++) {
      const record = readRecord(message, at);
      at = record.end;
      if (record.type !== types.OPT) continue;
      if (edns !== undefined) return bad;
      const udpSize = Math.max(512, record.class);
      edns = { udpSize, version: (record.ttl >>> 16) & 255, isDnssecOk: (record.ttl & 0x8000) !== 0 };
    }
    const query: Query = {
      id,
      isRecursionDesired: (flags & 0x0100) !== 0,
      isCheckingDisabled: (flags & 0x0010) !== 0,
      name: lowerCase(name),
      type: message.readUInt16BE(end),
      isInternet: message.readUInt16BE(end + 2) === CLASS_IN,
      question: message.subarray(HEADER, end + 4),
      ...(edns === undefined ? {} : { edns }),
      message,
    };
    return { kind: 'query', query };
  } catch (error) {
    if (error instanceof WireError) return bad;
    throw error;
  }
}
