/** @needs root nats busybox */
import { setTimeout as wait } from 'node:timers/promises';
import { type Pod } from '#api';
import { healthPorts } from '#cluster';
import { serviceLabel } from '#compose';
import { isFinished, type Release } from '#compose/releases';
import { errorMessage } from '#machinery';
import { Random } from '#testing';
import { eventually } from '../../tools/eventually';
import { lengthFactor, seed } from '../../tools/run-settings';
import { ServersLab, START_MS } from '../servers-lab';
import { type Action, drawRound, type Fault, PEOPLE, type Person, type Round } from './rounds';
import { LAPTOP, type ListedRelease, ShopLab, withMigration } from './shop-lab';

const ROUNDS = 8 * lengthFactor;
const FIRST_VERSION = 'first';

/** Adds to the history, which the runner shows after a failure. The seed repeats the choices, but not their timing. */
function note(text: string): void {
  process.stderr.write(`seed ${seed}, ${new Date().toISOString().slice(11, 21)}: ${text}\n`);
}

/** db and web have the version in their variable. db waits for nothing, so a release that stops halfway leaves two versions. */
function servicesOf(version: string, flaw: Action['flaw'] = 'none', migrationSeconds = 0): object {
  const script = `sleep ${migrationSeconds}; ${flaw === 'migration fails' ? 'exit 1' : 'true'}`;
  const { db, migrate, web } = withMigration(`${version} $$HOSTNAME`, script);
  const environment = { TEXT: version };
  const command = flaw === 'crashes' ? ['sh', '-c', 'exit 1'] : web.command;
  return { db: { ...db, environment }, migrate, web: { ...web, environment, command, deploy: { replicas: 2 } } };
}

describe('two people who deploy one project at random, under faults', () => {
  let lab: ShopLab;
  /** The content of `/version` in each uploaded image, by its short ID. */
  const imageVersions = new Map<string, string>();
  /** The names of the Release objects, and the number of lines in the migrations' log, at the end of the last round. */
  const checked = { releases: new Set<string | undefined>(), migrations: 0 };

  const list = async <T>(what: string): Promise<T[]> =>
    (JSON.parse(await lab.as('ann', `kubectl get ${what} -o json`)) as { items: T[] }).items;

  /** Tries again after a fault, as a person would. */
  async function upload(version: string): Promise<void> {
    const id = await eventually(() => lab.upload('app', {}, version), START_MS);
    imageVersions.set(id, version);
    note(`app (${id}) is uploaded for ${version}`);
  }

  function commandOf({ verb, replaces, stepsBack }: Action, releases: readonly ListedRelease[]): string {
    if (verb === 'cancel') return 'cancel';
    if (verb === 'run') return 'run --rm web true';
    const deployed = releases.filter(({ status }) => status === 'deployed');
    const target = verb === 'rollback' && stepsBack !== undefined ? deployed.at(-1 - stepsBack) : undefined;
    return [verb, target?.number, replaces && '--replace'].filter(Boolean).join(' ');
  }

  async function act(person: Person, action: Action, releases: readonly ListedRelease[]): Promise<void> {
    const { verb, version, flaw, interruption } = action;
    await wait(action.delayMs);
    if (action.uploadsImage) await upload(version);
    const hasFile = verb === 'up' || verb === 'run';
    if (hasFile) await lab.commit(person, version);
    const words = commandOf(action, releases);
    note(`${person}: ${words}${hasFile ? ` (version ${version}, flaw: ${flaw})` : ''}`);
    const command = lab.start(person, words, hasFile ? servicesOf(version, flaw, action.migrationSeconds) : undefined);
    if (interruption !== undefined) {
      await wait(interruption.afterMs);
      note(`${person}: ${interruption.signal}, unless the command has ended`);
      await command.stop(interruption.signal);
    }
    const code = await command.exitCode;
    note(`${person}: ${words} has ended with ${code}\n${command.output.trimEnd().replaceAll(/^/gm, '    ')}`);
    if (flaw !== 'none') expect(code).not.toBe(0);
  }

  /** Waits until they run again after an earlier kill. At first, the store and the gateway share their process. */
  async function killControllers(): Promise<void> {
    const findPid = `ss -Hltnp sport = :${healthPorts.controllers} | grep -oP -m1 'pid=\\K\\d+'`;
    await eventually(() => lab.onServer(`pid=$(${findPid}); kill -KILL $pid`), START_MS);
  }

  async function inject({ kind, delayMs, durationMs }: Fault): Promise<void> {
    await wait(delayMs);
    note(kind);
    if (kind === 'kill controllers') return killControllers();
    const verdict = kind === 'drop packets' ? 'drop' : 'reject with tcp reset';
    await lab.servers.must(
      LAPTOP,
      `nft add table ip fault
       nft add chain ip fault output '{ type filter hook output priority 0; }'
       nft add rule ip fault output ip daddr ${ServersLab.ipOf('host1')} tcp dport 6443 ${verdict}`,
    );
    await wait(durationMs);
    await lab.servers.must(LAPTOP, 'nft delete table ip fault');
  }

  async function play(round: Round): Promise<void> {
    const releases = await lab.listReleases();
    const people = PEOPLE.map(async (person) => {
      for (const action of round[person]) await act(person, action, releases);
    });
    const injectAll = async (): Promise<void> => {
      for (const fault of round.faults) await inject(fault);
    };
    for (const result of await Promise.allSettled([...people, injectAll()]))
      if (result.status === 'rejected') throw result.reason;
  }

  /** Resolves with the Release objects when all have finished. The release of an interrupted command may still run. */
  function waitForRest(): Promise<Release[]> {
    return eventually(async () => {
      const objects = await list<Release>('releases');
      expect(objects.filter((one) => !isFinished(one))).toEqual([]);
      return objects;
    }, START_MS / 2);
  }

  async function expectOnlyCurrentReleaseRuns(objects: readonly Release[]): Promise<void> {
    const current = (await lab.listReleases()).filter(({ isCurrent }) => isCurrent);
    expect(current).toMatchObject([{ status: 'deployed', subject: expect.any(String) }]);
    const { number, name, subject, images } = current[0]!;
    // The record describes what ran at the end of the release. The Release object has what the person asked for.
    const wanted = objects.find(({ metadata }) => metadata?.name === name)?.spec.images ?? images;
    expect(images.split('\n').sort()).toEqual(wanted.split('\n').sort());
    const image = imageVersions.get(/\((\w+)\)/.exec(images)![1]!);
    await eventually(async () => {
      const pods = (await list<Pod>(`pods -l ${serviceLabel}`)).filter(
        ({ status }) => status?.phase !== 'Succeeded' && status?.phase !== 'Failed',
      );
      const services = pods.map(({ metadata }) => metadata?.labels?.[serviceLabel] ?? '');
      expect(services.sort()).toEqual(['db', 'web', 'web']);
      const ask = ({ metadata }: Pod) => `kubectl exec ${metadata?.name} -- sh -c 'echo $TEXT $(cat /version)'`;
      expect(await lab.as('ann', pods.map(ask).join('\n'))).toBe(`${subject} ${image}\n`.repeat(pods.length));
    });
    await lab.expectServed(subject!);
    note(`at rest: release ${number} serves version ${subject} with the image of ${image}`);
  }

  /** A version's migration may complete once for each new release of that version: its `up`, and each rollback to it. */
  async function expectNoMigrationRepeated(objects: readonly Release[], round?: Round): Promise<void> {
    const log = (await lab.compose('ann', 'exec -T db cat /data/log')).trim().split('\n');
    const completed = log.slice(checked.migrations);
    note(`completed migrations, with their pods: ${completed.join(', ') || 'none'}`);
    const started = objects.filter(({ metadata, status }) => !checked.releases.has(metadata?.name) && status?.rollout);
    // `run` starts a migration that is missing or stopped.
    const runs = PEOPLE.flatMap((person) => round?.[person] ?? []).filter(({ verb }) => verb === 'run');
    const allowed = [...started.map(({ spec }) => spec.git?.subject), ...runs.map(({ version }) => version)];
    const versions = completed.map((line) => line.split(' ')[0]);
    const count = (all: readonly unknown[], version: unknown): number => all.filter((one) => one === version).length;
    expect(versions.filter((version) => count(versions, version) > count(allowed, version))).toEqual([]);
    const deployed = started.filter(({ spec, status }) => spec.command === 'up' && status?.phase === 'Deployed');
    expect(versions).toEqual(expect.arrayContaining(deployed.map(({ spec }) => spec.git?.subject)));
    checked.migrations = log.length;
    checked.releases = new Set(objects.map(({ metadata }) => metadata?.name));
  }

  async function expectConsistentAtRest(round?: Round): Promise<void> {
    const objects = await waitForRest();
    await expectOnlyCurrentReleaseRuns(objects);
    await expectNoMigrationRepeated(objects, round);
  }

  async function describeCluster(): Promise<string> {
    const objects = (await list<Release>('releases')).filter(({ metadata }) => !checked.releases.has(metadata?.name));
    return [
      ...objects.map(({ metadata, spec, status }) => JSON.stringify({ name: metadata?.name, spec, status })),
      await lab.compose('ann', 'releases'),
      await lab.as('ann', 'kubectl get deployments,replicasets,jobs,pods'),
    ].join('\n');
  }

  beforeAll(async () => {
    lab = await ShopLab.create();
    await lab.installGit();
  }, START_MS);
  afterAll(() => lab?.servers.destroy(), START_MS);

  it(
    'leave only the current release running after each round, and repeat no migration',
    async () => {
      const random = new Random(seed);
      try {
        // With a release to return to, the domain must respond after every round.
        await upload(FIRST_VERSION);
        await lab.commit('ann', FIRST_VERSION);
        await lab.compose('ann', 'up', servicesOf(FIRST_VERSION));
        await expectConsistentAtRest();
        for (let number = 1; number <= ROUNDS; number++) {
          note(`round ${number}`);
          const round = drawRound(random, number);
          await play(round);
          await expectConsistentAtRest(round);
        }
      } catch (error) {
        const cluster = await describeCluster().catch(errorMessage);
        note(`the cluster after the failure:\n${cluster}\n${lab.servers.logs()}`);
        throw error;
      }
    },
    (ROUNDS + 2) * START_MS,
  );
});
