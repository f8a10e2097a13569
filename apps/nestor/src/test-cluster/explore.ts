import { countOf } from '#machinery';
import {
  ExplorationError,
  exploreCommand,
  type ExploreOptions,
  type TestClusterOptions,
  withTestCluster,
} from '../../../test-kit/commands';
import { exitByCauses } from '../diagnosis/exit-code';

/** `nestor explore` */
export function explore(command: readonly string[], options: TestClusterOptions & ExploreOptions): Promise<void> {
  const onRun: ExploreOptions['onRun'] = (fault, number, total) => console.error(`[${number}/${total}] ${fault}`);
  return exitByCauses(() =>
    withTestCluster(options, async (cluster) => {
      try {
        const { runs, unreached } = await exploreCommand(cluster, command, { ...options, onRun });
        for (const fault of unreached) console.log(`Not tried, because the run took another course: ${fault}`);
        console.log(`No mistake found with ${countOf(runs - unreached.length, 'fault')}.`);
        return 0;
      } catch (error) {
        if (!(error instanceof ExplorationError)) throw error;
        console.log(`${error.report}\n\nTo run only this sequence, add\n  --replay ${JSON.stringify(error.replay)}`);
        return 1;
      }
    }),
  );
}
