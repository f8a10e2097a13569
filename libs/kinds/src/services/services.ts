import { type Service, type ServiceSpec, resources } from '#api';
import { nameIsDnsLabel } from '../validation/checks';
import { ageColumn, nameColumn, tableOf } from '../common/table';
import { NONE, labelsText } from '../common/text';
import { type ResourceStrategy } from '../strategy';
import { serviceStatus } from './load-balancer-status';
import { externalAddresses, portsText } from './service-text';
import { dropFieldsOfOldType, followClusterIp, isReachableFromOutside, keepAddress } from './service-type';
import { serviceValidation } from './service-validation';

const AFFINITY_SECONDS = 10_800;

export const services: ResourceStrategy<Service> = {
  resource: resources.services,
  ...serviceValidation,
  nameRule: nameIsDnsLabel,

  setDefaults({ spec, status }) {
    if (spec !== undefined) setServiceSpecDefaults(spec);
    if (spec?.type !== 'LoadBalancer') return;
    for (const ingress of status?.loadBalancer?.ingress ?? []) if (ingress.ip) ingress.ipMode ??= 'VIP';
  },

  prepareForCreate({ spec }) {
    if (spec === undefined) return;
    followClusterIp(spec);
    if (spec.type === 'ExternalName') delete spec.internalTrafficPolicy;
  },

  prepareForUpdate(service, old) {
    const { spec } = service;
    if (spec === undefined || old.spec === undefined) return;
    if (spec.type !== 'LoadBalancer') service.status = { ...service.status, loadBalancer: {} };
    followClusterIp(spec, old.spec);
    keepAddress(spec, old.spec);
    dropFieldsOfOldType(spec, old.spec);
    if (spec.type === 'ExternalName') delete spec.internalTrafficPolicy;
  },

  subresources: { status: serviceStatus },

  fieldSelectors: {
    'spec.clusterIP': ({ spec }) => spec?.clusterIP ?? '',
    'spec.type': ({ spec }) => spec?.type ?? '',
  },
  generation: 'none',
  allowCreateOnUpdate: true,
  returnsDeletedObject: true,

  table: tableOf(resources.services, [
    nameColumn,
    { name: 'Type', about: '.spec.type', cell: ({ spec }) => spec?.type ?? '' },
    { name: 'Cluster-IP', about: '.spec.clusterIP', cell: ({ spec }) => spec?.clusterIPs?.[0] ?? NONE },
    { name: 'External-IP', about: '.spec.externalIPs', cell: externalAddresses },
    { name: 'Port(s)', about: '.spec.ports', cell: ({ spec }) => portsText(spec?.ports) },
    ageColumn,
    { name: 'Selector', wide: true, about: '.spec.selector', cell: ({ spec }) => labelsText(spec?.selector) },
  ]),
};

/** Sets the defaults of a Service, except for cluster IPs and node ports, which the allocator sets. */
function setServiceSpecDefaults(spec: ServiceSpec): void {
  spec.sessionAffinity ||= 'None';
  if (spec.sessionAffinity === 'None') delete spec.sessionAffinityConfig;
  if (spec.sessionAffinity === 'ClientIP') {
    const clientIP = ((spec.sessionAffinityConfig ??= {}).clientIP ??= {});
    clientIP.timeoutSeconds ??= AFFINITY_SECONDS;
  }
  spec.type ||= 'ClusterIP';
  for (const port of spec.ports ?? []) {
    port.protocol ||= 'TCP';
    // Go does not distinguish an omitted value from 0 and ''.
    if (port.targetPort === undefined || port.targetPort === 0 || port.targetPort === '') port.targetPort = port.port;
  }
  if (isReachableFromOutside(spec)) spec.externalTrafficPolicy ||= 'Cluster';
  if (spec.type !== 'ExternalName') spec.internalTrafficPolicy ??= 'Cluster';
  if (spec.type === 'LoadBalancer') spec.allocateLoadBalancerNodePorts ??= true;
}
