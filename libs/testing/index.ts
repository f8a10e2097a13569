/** Builders and fakes for tests. Never imported by production code. */
export {
  type Buildable,
  NodeBuilder,
  ObjectBuilder,
  PodBuilder,
  deployment,
  node,
  pod,
  replicaSet,
  service,
  statefulSet,
} from './src/builders';
export { FakeClock, settle } from './src/fake-clock';
export { FakeCluster, apiError } from './src/fake-cluster';
export { Random, seededRandom } from './src/random';
export { type ReconcilerRun, startReconciler } from './src/run-reconciler';
export { splitPair } from './src/split-pair';
