import { type NamespaceLab } from './namespace-lab';
import { eventually } from '../../tools/eventually';

/**
 * Records all frames on the switch of a `ServersLab` or `HostsLab` while `act` runs, and resolves with their bytes as Latin-1 text.
 * DNS does not send the dots of a name, so search for a single label.
 * @param filter in tcpdump's syntax, for example `not host 10.0.0.14` to leave out a client
 */
export async function captureSwitch(lab: NamespaceLab, act: () => Promise<unknown>, filter = ''): Promise<string> {
  const expression = filter && `(${filter}) or ether broadcast`;
  const flags = '-i br0 -n -U -B 65536 -s 65535 --immediate-mode -w -'.split(' ');
  const tcpdump = lab.spawn('switch', ['tcpdump', ...flags, expression]);
  let [frames, log] = ['', ''];
  tcpdump.stdout.setEncoding('latin1').on('data', (text: string) => (frames += text));
  tcpdump.stderr.setEncoding('utf8').on('data', (text: string) => (log += text));
  try {
    await eventually(() => expect(log).toContain('listening on'));
    await act();
    // When this ARP request for an unused address appears, tcpdump has written all earlier frames.
    lab.spawn('switch', 'busybox arping -D -c 1 -I br0 198.51.100.77'.split(' '));
    await eventually(() => expect(frames.includes(String.fromCharCode(198, 51, 100, 77))).toBe(true));
  } finally {
    tcpdump.kill();
  }
  await eventually(() => expect(log).toContain('dropped by kernel'));
  expect(log).toContain('\n0 packets dropped by kernel');
  return frames;
}
