/** How the API server treats each built-in kind: see README.md. */
export { parseRequest } from './src/certificates/parse-request';
export { humanDuration } from './src/common/duration';
export { ageColumn, columnsOf, nameColumn } from './src/common/table';
export { cleanupFinalizer } from './src/extensions/custom-resource-definitions';
export { isSchema, type Schema } from './src/extensions/schema';
export { type FeatureGate, featureGates } from './src/feature-gates';
export { appArmorPrefix } from './src/pods/app-armor';
export { validateAnnotations } from './src/pods/pod-annotations-validation';
export { podConfigMapNames, podSecretNames } from './src/pods/pod-references';
export { strategyFor } from './src/registry';
export { nodeVisibleSecrets } from './src/storage/volume-secrets';
export {
  type Conversion,
  type FieldSelectorGetter,
  type NameRule,
  type RemoteConversion,
  type ResourceStrategy,
  type StrategyContext,
  type TableCell,
  type TableColumn,
  type TableDefinition,
  type UserInfo,
} from './src/strategy';
export { domainPrefixedPath, sameValue } from './src/validation/checks';
