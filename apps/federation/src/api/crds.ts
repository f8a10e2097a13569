import { ageColumn, buildCrd, type CrdColumn, type CustomResourceDefinition } from '#api';
import { clusters } from '#api/federation';
import { bindingSchema } from './binding-schema';
import { clusterSchema } from './cluster-schema';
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
import { serviceExportSchema, serviceImportSchema } from './service-schemas';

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
