/** @needs root nats iperf3 wireguard only-bench */
import { runScript } from '../failover/application';
import { ServersLab, START_MS } from '../servers-lab';

const ROUNDS = 9;
const median = (values: readonly number[]): number => values.toSorted((a, b) => a - b)[values.length >> 1]!;

jest.setTimeout(3 * START_MS);

describe('the throughput of WireGuard', () => {
  let lab: ServersLab;
  afterAll(() => lab?.destroy());

  it('is printed for pods on two servers, and for a bare tunnel between two machines without Nestor', async () => {
    lab = await ServersLab.create(4);
    await lab.formCluster('--overlay wireguard', ['host1', 'host2']);
    for (const nodeName of ['host1', 'host2'])
      await lab.sh('host1', runScript(nodeName, 'setInterval(() => {}, 1e6)', {}, { nodeName }));
    await lab.sh('host1', 'kubectl wait --for=condition=Ready pods --all --timeout 200s');
    const podIp = await lab.sh('host1', 'kubectl get pod host2 -o jsonpath={.status.podIP}');
    const inPod = "nsenter --net --target $(pgrep -f '^node -e setInterval')";

    await lab.sh('host3', `umask 077; wg genkey > ${lab.directory}/key3; wg genkey > ${lab.directory}/key4`);
    for (const [own, peer] of [
      [3, 4],
      [4, 3],
    ]) {
      await lab.sh(
        `host${own}`,
        `cd ${lab.directory}; ip link add bare type wireguard || setsid wireguard-go bare
         ip address add 192.0.2.${own}/24 dev bare; ip link set bare mtu 1420 up
         wg set bare private-key key${own} listen-port 51820
         wg set bare peer $(wg pubkey < key${peer}) endpoint 10.0.0.1${peer}:51820 allowed-ips 192.0.2.${peer}`,
      );
    }
    await lab.start('host2', `${inPod} iperf3 --server --forceflush`).printed(/listening/);
    await lab.start('host4', 'iperf3 --server --forceflush').printed(/listening/);

    const measure = async (host: string, prefix: string, address: string): Promise<number> => {
      const report = await lab.sh(host, `${prefix} iperf3 --client ${address} --time 3 --json`);
      return (
        (JSON.parse(report) as { end: { sum_received: { bits_per_second: number } } }).end.sum_received
          .bits_per_second / 1e6
      );
    };
    const [pods, bare]: [number[], number[]] = [[], []];
    for (let round = 0; round < ROUNDS; round++) {
      pods.push(await measure('host1', inPod, podIp));
      bare.push(await measure('host3', '', '192.0.2.4'));
    }
    const share = median(pods.map((value, round) => value / bare[round]!));
    const engine = (await lab.sh('host3', 'ip link show type wireguard')).trim() === '' ? 'wireguard-go' : 'the kernel';
    process.stdout.write(`WireGuard by ${engine}, one TCP stream, Mbit/s
pods         ${Math.round(median(pods))} (${pods.map(Math.round).join(' ')})
bare tunnel  ${Math.round(median(bare))} (${bare.map(Math.round).join(' ')})
pods reach ${Math.round(100 * share)} % of the bare tunnel (median of ${ROUNDS} pairs; goal: 90 %)\n`);
    expect(Math.min(...pods)).toBeGreaterThan(0);
  });
});
