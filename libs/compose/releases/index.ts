/** The Release object (ADR 68), without the engine that carries it out. */
export { findCurrent, isFinished, selectQueued } from './src/history';
export {
  type GitState,
  type Release,
  releaseControllerName,
  type ReleasePhase,
  releases,
  type ReleaseSpec,
  type ReleaseStatus,
  type Removal,
  type RolloutProgress,
  type RolloutStep,
  describeRelease,
  shortAuthorName,
  workloadAnnotations,
} from './src/release';
