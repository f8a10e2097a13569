import {
  type CustomResourceColumnDefinition,
  type CustomResourceDefinition,
  type JSONSchemaProps,
  type ResourceDefinition,
} from '#api';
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

type Column = CustomResourceColumnDefinition;

const age: Column = { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' };
const isTrue = (type: string, name = type): Column => ({
  name,
  type: 'string',
  jsonPath: `.status.conditions[?(@.type=="${type}")].status`,
});
const bindingColumns = [isTrue('Scheduled'), isTrue('FullyApplied'), age];

function crdOf(
  resource: ResourceDefinition,
  schema: JSONSchemaProps,
  columns: readonly Column[] = [],
): CustomResourceDefinition {
  const { group, version, kind, listKind, plural, singular, shortNames, categories, namespaced } = resource;
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: {
      name: `${plural}.${group}`,
      labels: { 'app.kubernetes.io/managed-by': 'nestor' },
    },
    spec: {
      group,
      scope: namespaced ? 'Namespaced' : 'Cluster',
      names: { kind, listKind, plural, singular, shortNames: [...shortNames], categories: [...categories] },
      versions: [
        {
          name: version,
          served: true,
          storage: true,
          schema: { openAPIV3Schema: schema },
          ...(columns.length === 0 ? {} : { additionalPrinterColumns: [...columns] }),
          ...(resource.subresources.length === 0 ? {} : { subresources: { status: {} } }),
        },
      ],
    },
  };
}

/** The Multi-Cluster Services API. Member clusters need it as well. */
export const serviceCrds: readonly CustomResourceDefinition[] = [
  crdOf(serviceExports, serviceExportSchema, [age]),
  crdOf(serviceImports, serviceImportSchema, [
    { name: 'Type', type: 'string', jsonPath: '.spec.type' },
    { name: 'IP', type: 'string', jsonPath: '.spec.ips' },
    age,
  ]),
];

/** The API groups of Karmada, with the fields that Karmada documents. */
export const crds: readonly CustomResourceDefinition[] = [
  ...serviceCrds,
  crdOf(clusters, clusterSchema, [
    { name: 'Version', type: 'string', jsonPath: '.status.kubernetesVersion' },
    { name: 'Mode', type: 'string', jsonPath: '.spec.syncMode' },
    isTrue('Ready'),
    age,
    { name: 'APIEndpoint', type: 'string', jsonPath: '.spec.apiEndpoint', priority: 1 },
  ]),
  crdOf(propagationPolicies, propagationSchema),
  crdOf(clusterPropagationPolicies, propagationSchema),
  crdOf(overridePolicies, overrideSchema),
  crdOf(clusterOverridePolicies, overrideSchema),
  crdOf(resourceBindings, bindingSchema, bindingColumns),
  crdOf(clusterResourceBindings, bindingSchema, bindingColumns),
];
