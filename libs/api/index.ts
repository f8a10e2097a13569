/**
 * The built-in kinds: TypeScript types, schemas, the table of resources, and the discovery and OpenAPI documents for them.
 * Everything here is data or a pure function.
 *
 * ```ts
 * import { type Pod, resources } from '#api';
 * const pod = await client.get(resources.pods, { namespace: 'default', name: 'web' }); // DeepReadonly<Pod>
 * ```
 */
export type * from './src/generated/types';
export {
  type Resource,
  type ResourceDefinition,
  formatGroupVersion,
  parseGroupVersion,
  groupVersionPath,
} from './src/resource';
export {
  ageColumn,
  buildCrd,
  buildCrdWithVersions,
  type CrdColumn,
  declareCustomResource,
  openObject,
} from './src/build-crd';
export { customResources, storedVersion } from './src/custom-resources';
export { allResources, findKind, resources } from './src/resources';
export { allSchemas, findSchema, schemaFor } from './src/schemas';
export {
  type APIGroupDiscoveryList,
  aggregatedDiscoveryDocument,
  aggregateApiResources,
  aggregatedDiscoveryMediaType,
  apiGroupDocument,
  apiGroupListDocument,
  apiResourceListDocument,
  apiVersionsDocument,
} from './src/discovery';
export { type RemoteVersion } from './src/remote-versions';
export { compareVersions } from './src/group-order';
export {
  type DeclaredRole,
  defaultClusterRoleBindings,
  defaultClusterRoles,
  defaultRoleBindings,
  defaultRoles,
  nodeRules,
} from './src/default-objects/default-rbac';
export {
  joinClusterRoleBindings,
  joinClusterRoles,
  joinRoleBindings,
  joinRoles,
} from './src/default-objects/node-join';
export { defaultFlowSchemas, defaultPriorityLevelConfigurations } from './src/default-objects/flow-control';
export * as rbac from './src/default-objects/rules';
export { defaultApiServices, defaultNamespaces, defaultPriorityClasses } from './src/default-objects/system-objects';
export { type CustomDefinitions, openApiV2Document } from './src/openapi/openapi-v2';
export { mergeOpenApiV2 } from './src/openapi/merge-openapi-v2';
export { type OpenApiObject } from './src/openapi/schema-objects';
export { type OpenApiV3Index, openApiV3Document, openApiV3Index } from './src/openapi/openapi-v3';
export { deleteReturnsObject, openApiDefinitionName } from './src/openapi/operations';
export { type Table, type TableColumnDefinition } from './src/table';
export { decodeProtobufMessage } from './src/protobuf/decode-protobuf';
export { encodeOpenApiV2 } from './src/protobuf/encode-openapi-v2';
export { openProtobufEnvelope } from './src/protobuf/envelope';
export { protobufEncoder } from './src/protobuf/load-encoder';
export { ProtobufError, readFields } from './src/protobuf/wire-reader';
export { busHeartbeatLease, strictLeaseAnnotation } from './src/node-lease';
export { isSameNodeState, peerView, toPeerNode } from './src/node-views';
