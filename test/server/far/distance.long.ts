/** @needs root nats btrfs */
import { type ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { healthPorts } from '#cluster';
import { evaluateIn, startKeepers } from '../restic/keepers';
import { ServersLab, START_MS } from '../servers-lab';

jest.setTimeout(3 * START_MS);

/** In each direction between two servers. */
const LOSS = 0.005;
const OBSERVE_MS = 60_000;
const WRITES_A_ROUND = 5;
/** 100 kB a second. */
const KEEP_WRITING = `child_process.spawn("node", ["-e", "setInterval(() => fs.writeFileSync(String(Date.now() % 50), crypto.randomBytes(1e5)), 1000)"],
  { detached: true, stdio: "ignore" }).unref()`;

interface Observed {
  readonly elections: number;
  readonly medianWriteMs: number;
  readonly slowestWriteMs: number;
  readonly failedWrites: number;
  readonly oldestCopySeconds: number;
  /** The IDs of the problems that `nestor status` has reported at any time, each with the part whose check has failed. */
  readonly problems: readonly string[];
}

describe('three servers that are far apart', () => {
  let lab: ServersLab;
  let cables: ChildProcessWithoutNullStreams;

  /** A packet passes the cables of both servers, in each direction. */
  function setDistance(roundTripMs: number): void {
    cables.stdin.write(`${roundTripMs / 4000} ${LOSS / 2}\n`);
  }

  async function countLeaderChanges(): Promise<number> {
    const metrics = await lab.sh('host1', `curl -fsS http://127.0.0.1:${healthPorts.store}/metrics`);
    return Number(/^etcd_server_leader_changes_seen_total\S* (\d+)/m.exec(metrics)![1]);
  }

  /** Creates objects through the server's own gateway. A failed write has no duration. */
  async function timeWrites(host: string): Promise<(number | undefined)[]> {
    const request = `-H "Authorization: Bearer $(cat ${lab.directory}/token)" --json '{"metadata":{"generateName":"far-"}}'`;
    const url = `https://127.0.0.1:6443/api/v1/namespaces/default/configmaps?fieldManager=[1-${WRITES_A_ROUND}]`;
    const format = String.raw`\nresult %{http_code} %{time_total}\n`;
    const output = await lab.sh(host, `curl -sk -m 30 ${request} -w '${format}' '${url}' || true`);
    return [...output.matchAll(/^result (\d+) (\S+)/gm)].map(([, status, seconds]) =>
      status === '201' ? Math.round(Number(seconds) * 1000) : undefined,
    );
  }

  async function observe(roundTripMs: number): Promise<Observed> {
    const leaderChanges = await countLeaderChanges();
    const writes: (number | undefined)[] = [];
    const ages: number[] = [];
    const problems = new Set<string>();
    setDistance(roundTripMs);
    const endsAt = Date.now() + OBSERVE_MS;
    for (let round = 0; Date.now() < endsAt; round++) {
      writes.push(...(await Promise.all(lab.hosts.map(timeWrites))).flat());
      const status = await lab.status(lab.hosts[round % lab.hosts.length]!);
      for (const { id, params } of status.causes ?? []) problems.add(params.part ? `${id}: ${params.part}` : id);
      for (const { standbys } of status.replicatedVolumes ?? [])
        ages.push(...standbys.map(({ ageSeconds }) => ageSeconds ?? Infinity));
      await sleep(2000);
    }
    const durations = writes.filter((ms) => ms !== undefined).sort((a, b) => a - b);
    const observed = {
      elections: (await countLeaderChanges()) - leaderChanges,
      medianWriteMs: durations[durations.length >> 1] ?? Infinity,
      slowestWriteMs: durations.at(-1) ?? Infinity,
      failedWrites: writes.length - durations.length,
      oldestCopySeconds: ages.length === 0 ? Infinity : Math.max(...ages),
      problems: [...problems],
    };
    process.stdout.write(`${roundTripMs} ms, ${writes.length} writes: ${JSON.stringify(observed)}\n`);
    return observed;
  }

  beforeAll(async () => {
    lab = await ServersLab.create(3);
    const devices = lab.hosts.flatMap((host) => [`near-${host}`, `far-${host}`]);
    cables = lab.spawn('switch', ['perl', join(__dirname, 'long-cable.pl'), ...devices]);
    cables.stderr.pipe(process.stderr);
    await once(cables.stdout, 'data', { signal: AbortSignal.timeout(START_MS) });
    for (const host of lab.hosts)
      await lab.must(
        'switch',
        `ip link add br-${host} up type bridge; ip link set to-${host} master br-${host}
         ip link set near-${host} master br-${host} up; ip link set far-${host} master br0 up`,
      );
    setDistance(80);
    await lab.formCluster('--runtime native --replicated-volumes 1Gi').catch(lab.throwWithLogs);
    await lab.sh(
      'host1',
      `kubectl create namespace shop; kubectl create serviceaccount writer; kubectl create token writer >${lab.directory}/token
       kubectl create rolebinding writer --clusterrole edit --serviceaccount default:writer`,
    );
    await startKeepers(lab, [{ name: 'replicated', storageClass: 'replicated' }]);
    await lab.waitUntilHealthy('host1');
    await evaluateIn(lab, 'shop/replicated', KEEP_WRITING);
  });
  afterAll(() => lab?.destroy());

  it.each([80, 200])('stay healthy with a round trip of %i ms and 0.5 %% loss', async (roundTripMs) => {
    const observed = await observe(roundTripMs);
    expect(observed).toMatchObject({ elections: 0, failedWrites: 0, problems: [] });
    // The lower bound shows that the cables work.
    expect(observed.medianWriteMs).toBeGreaterThan(roundTripMs);
    expect(observed.medianWriteMs).toBeLessThan(5 * roundTripMs);
    expect(observed.oldestCopySeconds).toBeLessThan(60);
  });

  it('are healthy again after a time at distances that are too large', async () => {
    for (const roundTripMs of [500, 1000]) await observe(roundTripMs);
    setDistance(80);
    for (const host of lab.hosts) await lab.waitUntilHealthy(host).catch(lab.throwWithLogs);
    expect(await timeWrites('host1')).toEqual(Array(WRITES_A_ROUND).fill(expect.any(Number)));
  });
});
