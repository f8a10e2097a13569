/** Reads Compose files as Docker does, and converts them to Kubernetes objects. See README.md. */
export { type Build } from './src/convert/build';
export { anonymousClaimName, claimNameOf } from './src/convert/claims';
export { type Manifest, type Target } from './src/convert/context';
export { convertProject, formatManifests, manifestsOf, objectId, type Plan } from './src/convert/convert-project';
export { type ServicePlan } from './src/convert/service-plan';
export {
  digestOf,
  labelValue,
  membersAnnotation,
  type PodMember,
  objectName,
  projectLabel,
  roleLabel,
  serviceLabel,
  unhealthyAfterAnnotation,
  volumeAnnotation,
} from './src/labels';
export { loadProject } from './src/load/load-project';
export { locateFiles, projectNameOf, type ProjectOptions } from './src/load/locate';
export { suggestion } from './src/load/shapes';
export { ComposeError, type Position, type Warn } from './src/problems';
export { dependenciesOf, isReplicated, networksOf, type Project } from './src/project';
