import { createReadStream } from 'node:fs';
import { text } from 'node:stream/consumers';
import { ignoreMissing } from '#host';
import { ipOfBytes, type MachineSocket } from '#network';

/** About 7,000 rows. The kernel lists TCP listeners before connections, of which there may be many more. */
const MAX_TABLE_BYTES = 1 << 20;

/** The TCP listeners and the unconnected UDP sockets of this network namespace. */
export async function readListeningSockets(): Promise<MachineSocket[]> {
  const tables = ['tcp', 'tcp6', 'udp', 'udp6'].map(async (name) => {
    const table = await text(createReadStream(`/proc/net/${name}`, { end: MAX_TABLE_BYTES })).catch(ignoreMissing);
    return [...(table ?? '').matchAll(/^ *\d+: (\w+):(\w+) 0+:0000 /gm)].map(([, hex = '', port = '']) => {
      // Each 32-bit word is little-endian. The prefix marks an IPv4 address on an IPv6 socket.
      const bytes = Buffer.from(hex.replace(/^0{16}FFFF0000/, ''), 'hex').swap32();
      const address = bytes.some((byte) => byte !== 0) ? ipOfBytes(bytes) : undefined;
      return { port: `${parseInt(port, 16)}/${name.slice(0, 3).toUpperCase()}`, address };
    });
  });
  return (await Promise.all(tables)).flat();
}
