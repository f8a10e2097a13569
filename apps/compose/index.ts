/** Connects the Compose engine to a cluster, this machine and the terminal. See README.md. */
export { adviseOnInterruption, completeAdvice } from './src/advice';
export { CapturedOutput, runAttached } from './src/attach';
export { findLocalCluster, withCluster } from './src/cluster';
export {
  type ClusterOptions,
  type ComposeOptions,
  namespaceOf,
  projectOptionsOf,
  notePrinter,
  withProjectErrors,
} from './src/options';
export { selectNamespace, selectProject } from './src/selection';
export {
  reporterFor,
  type StartOptions,
  withFoundProject,
  withRunningProject,
  withStartedProject,
} from './src/sessions';
