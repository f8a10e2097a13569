import { type Container, type LimitRange, type PersistentVolumeClaim, type Pod } from '#api';
import { aggregate, type DeepReadonly } from '#machinery';
import { type AdmissionPlugin, type AdmissionRequest, refusal } from '../../admission';
import { claimViolations, podViolations } from './constraints';

type Range = DeepReadonly<LimitRange>;

/**
 * Gives the containers of new pods the defaults of their namespace's LimitRanges. Rejects new and resized pods, and
 * PersistentVolumeClaims, that exceed the ranges.
 * @param rangesIn the LimitRanges of a namespace
 */
export function limitRanger(rangesIn: (namespace: string) => Promise<readonly Range[]>): AdmissionPlugin {
  /** What `mutate` has found, for `validate`: without LimitRanges in the cache, each search asks the store. */
  const found = new WeakMap<AdmissionRequest, readonly Range[]>();
  return {
    name: 'LimitRanger',
    async mutate(request) {
      if (!isLimited(request) || !isPod(request)) return;
      const ranges = await rangesIn(request.namespace);
      found.set(request, ranges);
      for (const range of ranges) setDefaults(request.object as Pod, range);
    },
    async validate(request) {
      if (!isLimited(request)) return;
      for (const { spec } of found.get(request) ?? (await rangesIn(request.namespace))) {
        const violations = (spec?.limits ?? []).flatMap((limit) =>
          isPod(request)
            ? podViolations(limit, request.object as Pod)
            : claimViolations(limit, request.object as PersistentVolumeClaim),
        );
        if (violations.length > 0) throw refusal(request, aggregate(violations));
      }
    },
  };
}

/** Containers of existing pods change only by `resize`. */
function isLimited(request: AdmissionRequest): boolean {
  const { operation, resource, subresource, old } = request;
  if (operation !== 'CREATE' && operation !== 'UPDATE') return false;
  if (old?.metadata?.deletionTimestamp !== undefined) return false;
  if (isPod(request)) return operation === 'CREATE' ? subresource === '' : subresource === 'resize';
  return resource.groupResource.resource === 'persistentvolumeclaims' && subresource === '';
}

function isPod({ resource }: AdmissionRequest): boolean {
  return resource.definition.group === '' && resource.definition.plural === 'pods';
}

function setDefaults(pod: Pod, { spec }: Range): void {
  const items = (spec?.limits ?? []).filter(({ type }) => type === 'Container');
  const limits = Object.assign({}, ...items.map((item) => item.default)) as Record<string, string>;
  const requests = Object.assign({}, ...items.map((item) => item.defaultRequest)) as Record<string, string>;
  const changes = [
    ...(pod.spec?.containers ?? []).flatMap((one) => setContainerDefaults(one, 'container', requests, limits)),
    ...(pod.spec?.initContainers ?? []).flatMap((one) => setContainerDefaults(one, 'init container', requests, limits)),
  ];
  if (changes.length === 0) return;
  const metadata = (pod.metadata ??= {});
  const text = `LimitRanger plugin set: ${changes.join('; ')}`;
  metadata.annotations = { ...metadata.annotations, 'kubernetes.io/limit-ranger': text };
}

/** Returns what was set, as the pod's annotation lists it. */
function setContainerDefaults(
  container: Container,
  role: string,
  requests: Readonly<Record<string, string>>,
  limits: Readonly<Record<string, string>>,
): string[] {
  const changes: string[] = [];
  const complete = (list: 'requests' | 'limits', defaults: Readonly<Record<string, string>>, shown: string): void => {
    const own = container.resources?.[list] ?? {};
    const missing = Object.keys(defaults).filter((name) => !Object.hasOwn(own, name));
    if (missing.length === 0) return;
    container.resources = { ...container.resources, [list]: { ...defaults, ...own } };
    changes.push(`${missing.sort().join(', ')} ${shown} for ${role} ${container.name}`);
  };
  complete('requests', requests, 'request');
  complete('limits', limits, 'limit');
  return changes;
}
