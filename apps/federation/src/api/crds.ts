import { ageColumn, buildCrd, type CrdColumn, type CustomResourceDefinition } from '#api';
import { clusters } from '#api/federation';
import { condition, taint } from './common-schemas';
import { overrideSchema, propagationSchema } from './policy-schemas';
import {
  clusterOverridePolicies,
  clusterPropagationPolicies,
  clusterResourceBindings,
  overridePolicies,
  propagationPolicies,
  resourceBindings,
  serviceExports,
  serviceImports,
} from './resources';
import { choice, flag, integer, list, only, refused, struct, text, textMap, texts } from './schema';

/** Of ResourceBinding and ClusterResourceBinding. */
const bindingSchema = struct({
  'spec!': struct({
    'resource!': struct({ 'apiVersion!': text, 'kind!': text, namespace: text, 'name!': text }),
    replicas: integer,
    clusters: list(struct({ 'name!': text, replicas: integer })),
    gracefulEvictionTasks: list(struct({ 'fromCluster!': text, 'reason!': text, 'producer!': text })),
    preserveResourcesOnDeletion: flag,
  }),
  status: struct({
    conditions: list(condition),
    aggregatedStatus: list(struct({ 'clusterName!': text, applied: flag, appliedMessage: text })),
  }),
});

const reference = struct({ 'namespace!': text, 'name!': text });

const clusterSchema = struct({
  'spec!': struct({
    id: text,
    'syncMode!': choice('Push'),
    apiEndpoint: text,
    secretRef: reference,
    impersonatorSecretRef: refused(),
    insecureSkipTLSVerification: only(flag, '!self', 'Nestor always verifies the certificate of a cluster'),
    proxyURL: refused('string'),
    proxyHeader: refused(),
    provider: text,
    region: text,
    zone: text,
    zones: texts,
    taints: list(taint),
    resourceModels: refused('array'),
  }),
  status: struct({
    kubernetesVersion: text,
    conditions: list(condition),
    nodeSummary: struct({ totalNum: integer, readyNum: integer }),
    resourceSummary: struct({ allocatable: textMap, allocated: textMap }),
  }),
});

/** The fields of the Multi-Cluster Services API that have an effect here. The API server removes all others. */
const serviceExportSchema = struct({ status: struct({ conditions: list(condition) }) });

const serviceImportSchema = struct({
  'spec!': struct({
    'type!': choice('ClusterSetIP', 'Headless'),
    'ports!': list(
      struct({
        name: text,
        protocol: { ...choice('TCP', 'UDP', 'SCTP'), default: 'TCP' },
        appProtocol: text,
        'port!': integer,
      }),
    ),
    ips: texts,
    sessionAffinity: choice('ClientIP', 'None'),
    sessionAffinityConfig: struct({ clientIP: struct({ timeoutSeconds: integer }) }),
  }),
  status: struct({ clusters: list(struct({ 'cluster!': text })), conditions: list(condition) }),
});

const isTrue = (type: string): CrdColumn => [type, 'string', `.status.conditions[?(@.type=="${type}")].status`];
const bindingColumns = [isTrue('Scheduled'), isTrue('FullyApplied'), ageColumn];

const crdOf: typeof buildCrd = (resource, schema, columns) =>
  buildCrd(resource, schema, columns, { labels: { 'app.kubernetes.io/managed-by': 'nestor' } });

/** The Multi-Cluster Services API. Member clusters need it as well. */
export const serviceCrds: readonly CustomResourceDefinition[] = [
  crdOf(serviceExports, serviceExportSchema, [ageColumn]),
  crdOf(serviceImports, serviceImportSchema, [
    ['Type', 'string', '.spec.type'],
    ['IP', 'string', '.spec.ips'],
    ageColumn,
  ]),
];

/** The API groups of Karmada, with the fields that Karmada documents. */
export const crds: readonly CustomResourceDefinition[] = [
  ...serviceCrds,
  crdOf(clusters, clusterSchema, [
    ['Version', 'string', '.status.kubernetesVersion'],
    ['Mode', 'string', '.spec.syncMode'],
    isTrue('Ready'),
    ageColumn,
    ['APIEndpoint', 'string', '.spec.apiEndpoint', 1],
  ]),
  crdOf(propagationPolicies, propagationSchema),
  crdOf(clusterPropagationPolicies, propagationSchema),
  crdOf(overridePolicies, overrideSchema),
  crdOf(clusterOverridePolicies, overrideSchema),
  crdOf(resourceBindings, bindingSchema, bindingColumns),
  crdOf(clusterResourceBindings, bindingSchema, bindingColumns),
];
