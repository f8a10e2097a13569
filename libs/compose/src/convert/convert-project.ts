import { isScalar, visit } from 'yaml';
import { type Job } from '#api';
import { isObject, jsonEquals } from '#machinery';
import { createYamlDocument, formatYamlDocument } from '#yaml-printer';
import { labelValue, projectLabel } from '../labels';
import { findLimitedKeys } from '../load/check-project';
import { collectError, ComposeError, positionOf, throwAll } from '../problems';
import { sourcesOf, splitJobs } from '../project';
import { claimNameOf } from './claims';
import { type Manifest, type ProjectContext, refuseOnServers, ServiceContext } from './context';
import { withDomainDefaults } from './domain';
import { fileObjectName } from './file-objects';
import { planServices } from './group-services';
import { attachedNetworksOf, networkPolicyNames, networkPolicyOf } from './networks';
import { withDirectoryVolumes } from './project-directories';
import { toCronJob, withJobTriggers } from './schedule';
import { type ServicePlan } from './service-plan';

/** What a project is in Kubernetes. */
export interface Plan {
  readonly namespace: Manifest;
  /** Each comes after those that it depends on. */
  readonly services: readonly ServicePlan[];
  /** The objects of all services except their workloads, each once. */
  readonly objects: readonly Manifest[];
  /** The `objectId`s of the networks, configs and secrets in the file, also of those that no selected service uses. */
  readonly declared: ReadonlySet<string>;
  /** What must exist in the namespace, because the file calls it external. */
  readonly externals: readonly External[];
}

export interface External {
  readonly kind: string;
  readonly name: string;
  /** For the case that it is missing. */
  readonly error: ComposeError;
}

/** Identifies an object in its namespace. */
export function objectId({ kind, metadata }: { kind?: string; metadata?: { name?: string } }): string {
  return `${kind}/${metadata?.name}`;
}

/** Converts the selected services. Reads the files of configs, secrets and copied bind mounts. @throws ComposeError */
export function convertProject(given: ProjectContext): Plan {
  reportHardening(given);
  const context = withDirectoryVolumes(withDomainDefaults(withJobTriggers(given)));
  const { project, target } = context;
  const contexts = project.selected.map((name) => new ServiceContext(context, name));
  const services = planServices(contexts).map((plan) => ({ ...plan, workload: withoutEmpty(plan.workload) }));
  const policies = [...new Set(contexts.flatMap(attachedNetworksOf))].map((key) => networkPolicyOf(context, key));
  const objects = distinct([...policies, ...services.flatMap((plan) => plan.objects)].map(withoutEmpty));
  distinct([...objects, ...services.map(({ workload }) => workload)]);
  checkHostPorts(contexts);
  const labels = { [projectLabel]: labelValue(project.name) };
  const fileIds = (kind: 'configs' | 'secrets', objectKind: string): string[] =>
    Object.keys(project[kind]).map((key) => `${objectKind}/${fileObjectName(project, kind, key)}`);
  const externals = externalsOf(context);
  const [first, ...others] = target.isManaged ? [] : externals;
  const also = others.length === 0 ? '' : ` (also: ${others.map(({ kind, name }) => `${kind} ${name}`).join(', ')})`;
  if (first !== undefined) context.note(first.error.position, first.error.message + also);
  return {
    namespace: { apiVersion: 'v1', kind: 'Namespace', metadata: { name: target.namespace, labels } },
    services,
    objects,
    externals,
    declared: new Set([
      ...networkPolicyNames(project).map((name) => `NetworkPolicy/${name}`),
      ...fileIds('configs', 'ConfigMap'),
      ...fileIds('secrets', 'Secret'),
    ]),
  };
}

function reportHardening(context: ProjectContext): void {
  const { services, selected } = context.project;
  const keys = findLimitedKeys(splitJobs(Object.fromEntries(selected.map((name) => [name, services[name] ?? {}]))));
  const errors: ComposeError[] = [];
  for (const { position, message } of keys.filter(({ severity }) => severity === 'hardening'))
    collectError(errors, () => refuseOnServers(context, new ComposeError(position, message)));
  throwAll(errors);
}

function distinct(objects: readonly Manifest[]): Manifest[] {
  const byId = new Map<string, Manifest>();
  for (const object of objects) {
    const id = objectId(object);
    if (!jsonEquals(byId.get(id) ?? object, object))
      throw new ComposeError(undefined, `two parts of the project would both become ${id}; rename one of them`);
    byId.set(id, object);
  }
  return [...byId.values()];
}

function checkHostPorts(contexts: readonly ServiceContext[]): void {
  const owners = new Map<string, string>();
  for (const context of contexts.filter(({ service }) => service.network_mode !== 'host' && !service.deploy?.placement))
    for (const port of context.service.ports ?? []) {
      if (!Number(port.published)) continue;
      const key = [port.host_ip ?? '0.0.0.0', port.published, port.protocol ?? 'tcp'].join();
      const owner = owners.get(key);
      if (owner !== undefined) throw context.error('ports', `${owner} already publishes port ${port.published}`, port);
      owners.set(key, context.name);
    }
}

function externalsOf({ project, target: { namespace, claims } }: ProjectContext): External[] {
  const selected = project.selected.map((name) => project.services[name] ?? {});
  const kinds = { volumes: 'PersistentVolumeClaim', configs: 'ConfigMap', secrets: 'Secret' };
  return (['volumes', 'configs', 'secrets'] as const).flatMap((group) => {
    const used = selected.flatMap((service) => sourcesOf(service, group));
    return Object.entries<{ readonly external: boolean }>(project[group])
      .filter(([key, { external }]) => external && used.includes(key))
      .map(([key, resource]) => {
        const name = group === 'volumes' ? claimNameOf(project, key, claims) : fileObjectName(project, group, key);
        const needed = `the ${kinds[group]} ${name}${group === 'volumes' ? '' : ' with the key "content"'}`;
        const message = `${group}.${key} is external: create ${needed} in the namespace ${namespace}, or remove external`;
        return { kind: kinds[group], name, error: new ComposeError(positionOf(resource, 'external'), message) };
      });
  });
}

/** These mean something when they are empty. */
const meaningfulWhenEmpty = new Set(['emptyDir', 'namespaceSelector']);

/** Leaves out empty lists and mappings, which the converter produces for absent keys. */
function withoutEmpty<T>(value: T): T {
  if (Array.isArray(value)) return value.map(withoutEmpty) as T;
  if (!isObject(value)) return value;
  const isEmpty = (one: unknown): boolean =>
    one === undefined || (typeof one === 'object' && Object.keys(one ?? {}).length === 0);
  const entries = Object.entries(value).map(([key, inner]) => [key, withoutEmpty(inner)] as const);
  return Object.fromEntries(
    entries.filter(([key, inner]) => !isEmpty(inner) || (inner && meaningfulWhenEmpty.has(key))),
  ) as T;
}

/** All objects of a plan, in an order in which they can be applied. */
export function manifestsOf({ namespace, objects, services }: Plan): Manifest[] {
  const workloads = services.map(({ workload, schedule }) =>
    schedule === undefined ? workload : toCronJob(workload as Manifest & Job, schedule),
  );
  return [namespace, ...objects, ...workloads];
}

/** As YAML, with the modes of files in octal. */
export function formatManifests(manifests: readonly Manifest[]): string {
  const documents = manifests.map((manifest) => {
    const document = createYamlDocument(manifest);
    visit(document, {
      Pair(_, { key, value }) {
        if (!isScalar(key) || !isScalar(value)) return;
        if (key.value === 'mode' && typeof value.value === 'number') value.format = 'OCT';
      },
    });
    return formatYamlDocument(document);
  });
  return documents.join('---\n');
}
