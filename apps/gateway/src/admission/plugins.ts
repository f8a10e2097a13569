import { Inject, Injectable } from '@nestjs/common';
import { type DeviceClass, type LimitRange, type Resource, resources, type ServiceAccount } from '#api';
import { type Clock, type DeepReadonly, type KubernetesObject } from '#machinery';
import { type Authorizer, AUTHORIZER } from '../auth/authz/attributes';
import { RbacAuthorizer } from '../auth/authz/rbac-authorizer';
import { type GatewayConfig } from '../config';
import { parseListOptions } from '../core/request/options';
import { apiServerUser, systemContext } from '../core/request/write-context';
import { ResourceTable } from '../core/resources/resource-table';
import { type ServedResource } from '../core/resources/served-resource';
import { isServer } from '../core/server-urls';
import { CLOCK, CONFIG, RANDOM } from '../core/tokens';
import { WebhookCaller } from '../extensions/proxy/webhook-caller';
import { recordUpdate } from '../storage/registry/ownership';
import { Reader } from '../storage/registry/reader';
import { AdmissionChain, type AdmissionPlugin, type AdmissionRequest, type LookUp } from './admission';
import {
  certificateApproval,
  certificateSigning,
  certificateSubjectRestriction,
} from './built-in/certificates/certificate-requests';
import { claimResizeAdmission } from './built-in/claim-resize';
import { defaultIngressClassAdmission } from './built-in/default-ingress-class';
import { defaultStorageClassAdmission } from './built-in/default-storage-class';
import { defaultTolerationSeconds } from './built-in/default-toleration-seconds';
import { escalationCheck } from './built-in/escalation';
import { extendedResourceToleration } from './built-in/extended-resource-toleration';
import { ingressSecretRestriction } from './built-in/ingress-secrets';
import { limitRanger } from './built-in/limit-ranges/limit-ranger';
import { machinePortAdmission } from './built-in/machine-ports';
import { namespaceLifecycle } from './built-in/namespace-lifecycle';
import { nodeRestriction } from './built-in/node-restriction/node-restriction';
import { podResizeAdmission } from './built-in/pod-resize';
import { podSecurityAdmission } from './built-in/pod-security/pod-security';
import { podTopologyLabels } from './built-in/pod-topology-labels';
import { priorityAdmission } from './built-in/priority';
import { type QuotaSource } from './built-in/resource-quota/quota-ledger';
import { resourceQuotaAdmission } from './built-in/resource-quota/resource-quota';
import { runtimeClassAdmission } from './built-in/runtime-class';
import { serviceAccountAdmission } from './built-in/service-account';
import { taintNodesByCondition } from './built-in/taint-nodes-by-condition';
import { reusedNameAdmission } from './built-in/teams/reused-names';
import { releaseAdmission } from './built-in/releases';
import { TeamAdmission } from './built-in/teams/team-admission';
import { uploadedImageAdmission } from './built-in/uploaded-images';
import type * as dynamic from './dynamic';

const latest = parseListOptions(new URLSearchParams(), false);

/** All admission controllers in upstream's order. */
@Injectable()
export class AdmissionPlugins extends AdmissionChain {
  constructor(
    table: ResourceTable,
    reader: Reader,
    rbac: RbacAuthorizer,
    webhooks: WebhookCaller,
    @Inject(AUTHORIZER) authorizer: Authorizer,
    @Inject(CONFIG) config: GatewayConfig,
    @Inject(CLOCK) clock: Clock,
    @Inject(RANDOM) random: () => number,
  ) {
    const find = <T extends KubernetesObject>(definition: Resource<T>) => {
      const resource = table.require(definition);
      return (namespace: string, name: string): DeepReadonly<T> | undefined =>
        resource.cache.get(resource.key(namespace, name))?.object as DeepReadonly<T> | undefined;
    };
    const lookUp = <T extends KubernetesObject>(definition: Resource<T>): LookUp<T> => {
      const cached = find(definition);
      return (namespace, name) =>
        cached(namespace, name) ??
        reader
          .find(table.require(definition), namespace, name)
          .then((found) => found?.object as DeepReadonly<T> | undefined);
    };
    const ranges = table.require(resources.limitRanges);
    const limitRanges = async (namespace: string): Promise<DeepReadonly<LimitRange>[]> => {
      const cached = [...ranges.cache.range(ranges.keyPrefix(namespace))];
      // Most namespaces have none. One may have just been written, though, perhaps by another gateway.
      const found = cached.length > 0 ? cached : (await reader.list(ranges, namespace, latest)).items;
      return found.map(({ object }) => object as DeepReadonly<LimitRange>);
    };
    const quotas = table.require(resources.resourceQuotas);
    const quotaSource: QuotaSource = {
      cached: (namespace) => (quotas.cache.size === 0 ? [] : quotas.cache.range(quotas.keyPrefix(namespace))),
      latest: async (namespace) => (await reader.list(quotas, namespace, latest)).items,
      recordUpdate: (changed, old) => {
        const { namespace = '', name = '' } = old.metadata ?? {};
        const context = { ...systemContext(namespace, name), subresource: 'status' };
        return recordUpdate(quotas, changed, old, context, clock.now());
      },
    };
    const deviceClass = find<DeviceClass>(resources.deviceClasses);
    const extendedResourceOf = (name: string): string | undefined => deviceClass('', name)?.spec.extendedResourceName;
    const all =
      <T extends KubernetesObject>(definition: Resource<T>) =>
      () => [...objectsOf<T>(table.require(definition), '')];
    const node = find(resources.nodes);
    const volume = find(resources.persistentVolumes);
    const csiDriver = find(resources.csiDrivers);
    const objectsOfKind = (kind: string, namespace = ''): DeepReadonly<KubernetesObject>[] => {
      const served = table.all.find(({ definition: { group, plural } }) => `${group}/${plural}` === kind);
      return served === undefined ? [] : [...objectsOf(served, namespace)];
    };
    const latestAccount: LookUp<ServiceAccount> = async (namespace, name) =>
      (await reader.find(table.require(resources.serviceAccounts), namespace, name))?.object;
    super([
      namespaceLifecycle(lookUp(resources.namespaces)),
      limitRanger(limitRanges),
      serviceAccountAdmission(lookUp(resources.serviceAccounts), clock, random),
      nodeRestriction({
        authorizer,
        pod: find(resources.pods),
        claim: find(resources.persistentVolumeClaims),
        node: (name) => node('', name),
        nodes: all(resources.nodes),
        isServer: (name) => config.supervisors !== undefined && isServer(name, config.supervisors),
        volume: (name) => volume('', name),
        csiDriver: (name) => csiDriver('', name),
      }),
      ingressSecretRestriction,
      taintNodesByCondition,
      podSecurityAdmission(
        lookUp(resources.namespaces),
        (namespace) => objectsOf(table.require(resources.pods), namespace),
        config.admission?.podSecurity,
      ),
      priorityAdmission(table.require(resources.priorityClasses)),
      defaultTolerationSeconds,
      ...(config.enabledPlugins?.has('ExtendedResourceToleration') === true ? [extendedResourceToleration] : []),
      defaultStorageClassAdmission(table.require(resources.storageClasses)),
      claimResizeAdmission(lookUp(resources.storageClasses)),
      runtimeClassAdmission(lookUp(resources.runtimeClasses)),
      certificateApproval(authorizer),
      certificateSigning(authorizer),
      certificateSubjectRestriction,
      defaultIngressClassAdmission(table.require(resources.ingressClasses)),
      podTopologyLabels((name) => node('', name)),
      podResizeAdmission(lookUp(resources.nodes)),
      ...(config.machine
        ? [machinePortAdmission(config.machine, all(resources.nodes), all(resources.services), all(resources.pods))]
        : []),
      escalationCheck(rbac),
      new TeamAdmission(lookUp(resources.namespaces), objectsOfKind, authorizer),
      reusedNameAdmission(latestAccount, authorizer),
      ...dynamicAdmission(table, webhooks, authorizer),
      // After the webhooks, which may add containers.
      ...(config.uploads === undefined ? [] : [uploadedImageAdmission(table, reader)]),
      // After the webhooks, so that none can change the author.
      ...(config.servesReleases ? [releaseAdmission(clock, reader)] : []),
      resourceQuotaAdmission(
        quotaSource,
        () => ({ nowMs: clock.now(), extendedResourceOf }),
        config.admission?.limitedResources,
      ),
    ]);
  }
}

/** What users register: policies and webhooks. Loaded with the first one, since most clusters have none. */
function dynamicAdmission(
  table: ResourceTable,
  webhooks: WebhookCaller,
  authorizer: Authorizer,
): readonly AdmissionPlugin[] {
  const namespaces = table.require(resources.namespaces);
  const labelsOf = (name: string): Readonly<Record<string, string>> | undefined =>
    namespaces.cache.get(namespaces.key('', name))?.object.metadata?.labels;
  const registrations = [
    resources.mutatingWebhookConfigurations,
    resources.validatingWebhookConfigurations,
    resources.mutatingAdmissionPolicyBindings,
    resources.validatingAdmissionPolicyBindings,
  ].map((definition) => table.require(definition).cache);
  let loaded: AdmissionChain | undefined;
  const chain = (): AdmissionChain | undefined => {
    if (loaded !== undefined || registrations.every(({ size }) => size === 0)) return loaded;
    const { mutatingPolicyAdmission, validatingPolicyAdmission, webhookAdmission, WebhookClient } = loadDynamic();
    const client = new WebhookClient(webhooks);
    const policies = { table, labelsOf, authorizer };
    const plugins = [
      mutatingPolicyAdmission(policies),
      webhookAdmission({ ...policies, client }),
      validatingPolicyAdmission(policies),
    ];
    return (loaded = new AdmissionChain(plugins));
  };
  // Otherwise the gateway could not create its own objects at start-up while a webhook is unreachable.
  const isExempt = ({ user }: AdmissionRequest): boolean => user.name === apiServerUser;
  return [
    {
      name: 'DynamicAdmission',
      mutate: (request) => (isExempt(request) ? undefined : chain()?.mutate(request)),
      validate: (request) => (isExempt(request) ? undefined : chain()?.validate(request)),
      connect: async (request) => {
        await chain()?.mutate(request);
        await chain()?.validate(request);
      },
    },
  ];
}

function loadDynamic(): typeof dynamic {
  // Not `import()`: the tools disagree about the file extension that it needs for TypeScript sources.
  // eslint-disable-next-line @typescript-eslint/no-require-imports
  return require('./dynamic') as typeof dynamic;
}

/** The cached objects of a namespace. */
function* objectsOf<T extends KubernetesObject>(
  resource: ServedResource,
  namespace: string,
): Generator<DeepReadonly<T>> {
  for (const { object } of resource.cache.range(resource.keyPrefix(namespace))) yield object as DeepReadonly<T>;
}
