import { RaftNode } from '#raft';
import { type Journal, MemoryJournal } from '../wal/journal';
import { LogWindow } from './log-window';
import { RaftDriver, type RaftDriverHost } from './raft-driver';

const confState = { voters: [1n, 2n], learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false };

const idleHost: RaftDriverHost = {
  gather: () => undefined,
  send: () => undefined,
  onSoftState: () => undefined,
  install: async () => undefined,
  apply: async () => undefined,
  onReadStates: () => undefined,
  onNoSpace: async () => false,
  onFailure: () => undefined,
};

function createDriver(journal: Journal, host: RaftDriverHost): RaftDriver {
  const log = new LogWindow(
    { index: 1, term: 1 },
    () => confState,
    () => undefined,
  );
  log.setHardState({ term: 1, vote: 0n, commit: 1 });
  const createNode = (): RaftNode =>
    new RaftNode({
      id: 1n,
      storage: log,
      applied: 1,
      electionTicks: 10,
      heartbeatTicks: 1,
      maxBytesPerMessage: 1,
      maxInflightMessages: 1,
      maxInflightBytes: 1,
      maxUncommittedBytes: 1,
      maxBytesPerReady: 1,
      random: () => 0,
    });
  return new RaftDriver(createNode, log, journal, host);
}

/** A driver that collects input until `ready` is called. */
function createWaitingDriver() {
  let resolveBatch: () => void = () => undefined;
  const journal = new MemoryJournal();
  journal.nextBatch = () => new Promise((resolve) => (resolveBatch = resolve));
  const gather = jest.fn();
  return { driver: createDriver(journal, { ...idleHost, gather }), gather, ready: () => resolveBatch() };
}

it('collects input until the journal is ready for it', async () => {
  const { driver, gather, ready } = createWaitingDriver();
  driver.kick();
  await new Promise((resolve) => setImmediate(resolve));
  driver.kick();
  expect(gather).not.toHaveBeenCalled();
  ready();
  await driver.settled();
  expect(gather).toHaveBeenCalledTimes(1);
});

it.each<[string, (driver: RaftDriver) => unknown]>([
  ['fails', (driver) => driver.fail(new Error('broken'))],
  ['is stopped', (driver) => driver.stop()],
])('starts no round if it %s while it collects input', async (_what, end) => {
  const { driver, gather, ready } = createWaitingDriver();
  driver.update((node) => node.campaign());
  end(driver);
  ready();
  await driver.settled();
  expect(gather).not.toHaveBeenCalled();
});

it('fails once and ignores more input after Raft has thrown', async () => {
  const failures: unknown[] = [];
  const driver = createDriver(new MemoryJournal(), { ...idleHost, onFailure: (error) => failures.push(error) });
  driver.update((node) => node.campaign());
  await driver.settled();
  expect(driver.raft.status().role).toBe('pre-candidate');

  const bug = new TypeError('a bug');
  const fail = (): never => {
    throw bug;
  };
  expect(() => driver.update(fail)).not.toThrow();
  driver.update(fail);
  await driver.nextRound();
  expect(failures).toEqual([bug]);
});
