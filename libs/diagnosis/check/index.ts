/** `nestor check`: applies manifests to a simulated cluster, and locates the causes in their files; see ../README.md. */
export { checkManifests, type CheckSettings, type LocatedCause, type StartCluster } from './src/check-manifests';
export { type Location } from './src/manifests';
export { readManifestSet, type ReadOptions } from './src/read-manifests';
export { type CheckReport, readSuppressions, suppress } from './src/suppressions';
