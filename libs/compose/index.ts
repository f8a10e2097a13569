/** Reads Compose files as Docker does, and converts them to Kubernetes objects. See README.md. */
export { type Build, buildOf } from './src/convert/build';
export { anonymousClaimName, claimNameOf, type ClaimSettings, claimSettingsAnnotation } from './src/convert/claims';
export { imageOf } from './src/convert/container';
export { isDeployed, type Manifest, type ProjectContext, ServiceContext, type Target } from './src/convert/context';
export { convertProject, formatManifests, manifestsOf, objectId, type Plan } from './src/convert/convert-project';
export { findUnreadableFiles } from './src/convert/file-objects';
export { wrapCommand } from './src/convert/lifecycle';
export { isPreStartHook } from './src/convert/pre-start';
export { checkOneOffPorts, selectOneOffPorts } from './src/convert/port-marks';
export { toCronJob } from './src/convert/schedule';
export { type ServicePlan } from './src/convert/service-plan';
export {
  digestOf,
  directoryLabel,
  labelValue,
  membersAnnotation,
  type PodMember,
  objectName,
  oneOffLabel,
  projectLabel,
  roleLabel,
  serviceLabel,
  unhealthyAfterAnnotation,
  volumeAnnotation,
} from './src/labels';
export { exportProject } from './src/load/export-project';
export { isWithin } from './src/load/files';
export { type Service, type WatchRule } from './src/load/keys';
export { loadProject } from './src/load/load-project';
export { locateDirectory, locateFiles, type ProjectCopy, projectNameOf, type ProjectOptions } from './src/load/locate';
export { overrideService } from './src/load/service-flags';
export { suggestion } from './src/load/shapes';
export { ComposeError, positionOf, throwAll, type Note } from './src/problems';
export { asUserError, groupNotes } from './src/report-problems';
export { dependenciesOf, isManualJob, isReplicated, networkOwnerOf, networksOf, type Project } from './src/project';
