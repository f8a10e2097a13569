/** What `nestor test`, `nestor explore` and `nestor check` use. Unlike `../index.ts`, this is no published API. */
export { StartError } from '../src/client-process';
export { ExplorationError } from '../src/explore/types';
export { exploreCommand, type ExploreOptions } from './src/explore-command';
export { runTestCommand } from './src/run-test';
export { startSimulatedCluster } from './src/simulated-cluster';
export { type TestClusterOptions, withTestCluster } from './src/with-test-cluster';
