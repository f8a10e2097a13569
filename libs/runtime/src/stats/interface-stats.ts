import { readKernelFile } from './kernel-files';
import { type InterfaceStats } from './pod-stats';

/** The interfaces in the network namespace of a process, without loopback. */
export async function interfacesOf(pid: number): Promise<readonly InterfaceStats[]> {
  return parseInterfaces((await readKernelFile(`/proc/${pid}/net/dev`)) ?? '');
}

/** The machine's own interfaces, without the interfaces of pods and bridges of an engine. */
export async function interfacesOfMachine(): Promise<readonly InterfaceStats[]> {
  const all = parseInterfaces(
    (await readKernelFile('/proc/1/net/dev')) ?? (await readKernelFile('/proc/net/dev')) ?? '',
  );
  return all.filter(({ name }) => !/^(veth|docker|br-)/.test(name));
}

/** Parses /proc/net/dev: two lines of headings, then `name:` and 16 values for each interface. */
export function parseInterfaces(text: string): readonly InterfaceStats[] {
  return text
    .split('\n')
    .slice(2)
    .flatMap((line) => {
      const [name = '', rest = ''] = line.split(/:\s*/);
      const values = rest.trim().split(/\s+/).map(Number);
      if (values.length < 16 || name.trim() === 'lo') return [];
      return {
        name: name.trim(),
        receivedBytes: values[0]!,
        receivedPackets: values[1]!,
        receiveErrors: values[2]!,
        receiveDrops: values[3]!,
        sentBytes: values[8]!,
        sentPackets: values[9]!,
        sendErrors: values[10]!,
        sendDrops: values[11]!,
      };
    });
}
