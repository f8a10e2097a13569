/** @needs root nats busybox dockerd */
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
import { Clone } from './clone';
import { type Action, drawRound, type Fault, PEOPLE, type Person, type Round } from './rounds';
import { LAPTOP, type ListedRelease, ShopLab, withMigration } from './shop-lab';

const ROUNDS = 8 * lengthFactor;
const FIRST_VERSION = 'first';

/** Adds to the history, which the runner shows after a failure. The seed repeats the choices, but not their timing. */
function note(text: string): void {
  process.stderr.write(`seed ${seed}, ${new Date().toISOString().slice(11, 21)}: ${text}\n`);
}

/**
 * db and web have the version in their variable. db waits for nothing, so a release that stops halfway leaves two versions.
 * The migration's image is built, and it logs the version of its files and of its image.
 */
function servicesOf(version: string, flaw: Action['flaw'] = 'none', migrationSeconds = 0): object {
  const { db, migrate, web } = withMigration(version);
  const script = `busybox sleep ${migrationSeconds}; ${flaw === 'migration fails' ? 'exit 1' : 'true'}
    echo ${version} $$(busybox cat /version) $$HOSTNAME >>/data/log`;
  const environment = { TEXT: version, PASSWORD: '${PASSWORD}' };
  const command = flaw === 'crashes' ? ['sh', '-c', 'exit 1'] : web.command;
  return {
    db: { ...db, environment },
    migrate: { ...migrate, image: 'migrate', build: '.', command: ['busybox', 'sh', '-ec', script] },
    web: { ...web, environment, command, deploy: { replicas: 2 } },
  };
}

const isDeployed = ({ status }: ListedRelease): boolean => status === 'deployed';

describe('two people who deploy one project at random, under faults', () => {
  let lab: ShopLab;
  /** The content of `/version` in each uploaded image, by its short ID. */
  const imageVersions = new Map<string, string>();
  /** The names of the Release objects, and the number of lines in the migrations' log, at the end of the last round. */
  const checked = { releases: new Set<string | undefined>(), migrations: 0 };
  const clones = new Map<Person, Clone[]>();
  let newestPassword = 'password-of-first';
  const passwordsByVersion = new Map<string, string>();
  /** The releases that have succeeded, by number. The cluster keeps only the last ten. */
  const deployed = new Map<number, ListedRelease>();
  /** The passwords that were deployed, in their order. */
  const passwords: string[] = [];
  /** The commands of this round that have exited with 0. */
  let successes: { action: Action; output: string }[] = [];

  const list = async <T>(what: string): Promise<T[]> =>
    (JSON.parse(await lab.as('ann', `kubectl get ${what} -o json`)) as { items: T[] }).items;

  /** Tries again after a fault, as a person would. */
  async function upload(version: string): Promise<void> {
    const id = await eventually(() => lab.upload('app', {}, version), START_MS);
    imageVersions.set(id, version);
    note(`app (${id}) is uploaded for ${version}`);
  }

  function commandOf({ verb, replaces, stepsBack, keepsSecrets }: Action, releases: readonly ListedRelease[]): string {
    if (verb === 'cancel') return 'cancel';
    if (verb === 'run') return 'run --rm web true';
    const flags = ['--yes', ...(replaces ? ['--replace'] : [])];
    if (verb === 'up') {
      // The uploaded image has no flaw, so the people do not mind its return after one of the known rollbacks.
      const rollbacks = [...deployed.values()].filter(({ command }) => command.startsWith('rollback'));
      return ['up', ...flags, ...rollbacks.map(({ number }) => `--accept undo-rollback:${number}`)].join(' ');
    }
    const target = stepsBack === undefined ? undefined : releases.filter(isDeployed).at(-1 - stepsBack);
    return ['rollback', target?.number, ...flags, keepsSecrets && '--keep-secrets'].filter(Boolean).join(' ');
  }

  async function edit(
    clone: Clone,
    action: Pick<Action, 'version' | 'pulls' | 'password'> & Partial<Action>,
  ): Promise<void> {
    const { version, password } = action;
    if (action.pulls) await clone.pull();
    if (password === 'rotated') newestPassword = `password-of-${version}`;
    if (password !== 'stale') clone.password = newestPassword;
    passwordsByVersion.set(version, clone.password);
    await clone.commit(version, servicesOf(version, action.flaw, action.migrationSeconds));
  }

  async function act(person: Person, action: Action, releases: readonly ListedRelease[]): Promise<void> {
    const { verb, version, flaw, interruption, directory, pulls, isBuilderDown } = action;
    const clone = clones.get(person)![directory]!;
    await wait(action.delayMs);
    if (action.uploadsImage) await upload(version);
    const hasFile = verb === 'up' || verb === 'run';
    if (hasFile) await edit(clone, action);
    const words = commandOf(action, releases);
    const details = JSON.stringify({ version, flaw, directory, pulls, password: clone.password, isBuilderDown });
    note(`${person}: ${words} ${hasFile ? details : ''}`);
    const command = clone.start(words, action);
    if (interruption !== undefined) {
      await wait(interruption.afterMs);
      note(`${person}: ${interruption.signal}, unless the command has ended`);
      await command.stop(interruption.signal);
    }
    const code = await command.exitCode;
    note(`${person}: ${words} has ended with ${code}\n${command.output.trimEnd().replaceAll(/^/gm, '    ')}`);
    if (flaw !== 'none') expect(code).not.toBe(0);
    if (code === 0) successes.push({ action, output: command.output });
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
    const succeeded = started.filter(({ spec, status }) => spec.command === 'up' && status?.phase === 'Deployed');
    expect(versions).toEqual(expect.arrayContaining(succeeded.map(({ spec }) => spec.git?.subject)));
    // No migration has run with the image of another version.
    expect(completed.map((line) => line.split(' ')[1])).toEqual(versions);
    checked.migrations = log.length;
    checked.releases = new Set(objects.map(({ metadata }) => metadata?.name));
  }

  /** Each `up` has the commit that was deployed before it, and no password returns. Nobody has accepted either risk. */
  async function expectNothingUndone(): Promise<void> {
    const added = (await lab.listReleases()).filter((one) => isDeployed(one) && !deployed.has(one.number!));
    for (const release of added) {
      const { number, command, commit, subject } = release;
      const previous = [...deployed.values()].at(-1);
      deployed.set(number!, release);
      if (command !== 'up') continue;
      passwords.push(passwordsByVersion.get(subject!)!);
      const hasPrevious = !previous || (await clones.get('ann')![0]!.isAncestor(previous.commit!, commit!));
      expect({ number, hasPrevious }).toEqual({ number, hasPrevious: true });
    }
    passwords.push((await lab.compose('ann', "exec -T db sh -c 'echo $PASSWORD'")).trim());
    const changes = passwords.filter((password, index) => password !== passwords[index - 1]);
    expect(changes).toEqual([...new Set(changes)]);
  }

  /** The other checks show that a release in the list has run the version that the list names. */
  function expectSuccessesDeployedWhatTheyWereGiven(): void {
    const subjects = [...deployed.values()].filter(({ command }) => command === 'up').map(({ subject }) => subject);
    for (const { action, output } of successes) {
      const findRelease = (pattern: RegExp) => deployed.get(Number(pattern.exec(output)?.[1]));
      if (action.verb === 'up') expect(subjects).toContain(action.version);
      const result = findRelease(/Release (\d+) deployed/);
      const target = findRelease(/Rollback of shop to release (\d+)/);
      if (result && target) expect([result.subject, result.images]).toEqual([target.subject, target.images]);
    }
    successes = [];
  }

  async function expectConsistentAtRest(round?: Round): Promise<void> {
    const objects = await waitForRest();
    await expectOnlyCurrentReleaseRuns(objects);
    await expectNoMigrationRepeated(objects, round);
    await expectNothingUndone();
    expectSuccessesDeployedWhatTheyWereGiven();
  }

  /** A clone that is up to date meets no risk and no note. */
  async function deployAlone(version: string): Promise<void> {
    const clone = clones.get('ann')![0]!;
    await upload(version);
    await edit(clone, { version, pulls: true, password: 'rotated' });
    const command = clone.start('up');
    expect([await command.exitCode, command.output]).toEqual([0, expect.not.stringContaining('Note:')]);
    await expectConsistentAtRest();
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
    await lab.servers.startDocker(LAPTOP);
    for (const person of PEOPLE) {
      const own = [
        await Clone.create(lab, person, `${person}-first`),
        await Clone.create(lab, person, `${person}-second`),
      ];
      for (const clone of own) clone.password = newestPassword;
      clones.set(person, own);
    }
  }, START_MS);
  afterAll(() => lab?.servers.destroy(), START_MS);

  it(
    'get what each successful command was given, repeat no migration, and undo nothing unasked',
    async () => {
      const random = new Random(seed);
      try {
        // With a release to return to, the domain must respond after every round.
        await deployAlone(FIRST_VERSION);
        for (let number = 1; number <= ROUNDS; number++) {
          note(`round ${number}`);
          const round = drawRound(random, number);
          await play(round);
          await expectConsistentAtRest(round);
        }
        await deployAlone('last');
      } catch (error) {
        const cluster = await describeCluster().catch(errorMessage);
        note(`the cluster after the failure:\n${cluster}\n${lab.servers.logs()}`);
        throw error;
      }
    },
    (ROUNDS + 2) * START_MS,
  );
});
