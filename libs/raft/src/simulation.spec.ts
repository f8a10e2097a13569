import { RaftNode } from './node';
import { runSchedule } from './testing/schedule.fixture';

/** `RAFT_SCHEDULES=100000` runs longer, `RAFT_SEED=…` sets the first seed. */
const SCHEDULES = Number(process.env.RAFT_SCHEDULES ?? (process.env.NESTOR_TEST_LONG === 'true' ? 20_000 : 400));
const FIRST_SEED = Number(process.env.RAFT_SEED ?? 1);

describe('random faults', () => {
  it(
    `break no property of Raft in ${SCHEDULES} schedules`,
    () => {
      let [committed, reads] = [0, 0];
      for (let seed = FIRST_SEED; seed < FIRST_SEED + SCHEDULES; seed++) {
        try {
          const outcome = runSchedule(seed, (config) => new RaftNode(config));
          committed += outcome.committed;
          reads += outcome.reads;
        } catch (error) {
          const again = `RAFT_SEED=${seed} RAFT_SCHEDULES=1 npx jest --selectProjects unit --testPathPatterns libs/raft/src/simulation`;
          throw new Error(`seed ${seed}: ${(error as Error).message}\n${again}`, { cause: error });
        }
      }
      // Make sure that the schedules commit entries at all. A single reproduced schedule has no meaningful average.
      if (SCHEDULES === 1) return;
      expect(committed / SCHEDULES).toBeGreaterThan(5);
      expect(reads / SCHEDULES).toBeGreaterThan(1);
    },
    SCHEDULES * 1_000,
  );
});
