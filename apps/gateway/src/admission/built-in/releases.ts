import { posix } from 'node:path';
import { type Deployment } from '#api';
import { isFinished, type Release, releases, workloadAnnotations } from '#compose/releases';
import { type Clock, type DeepReadonly, isObject, isStringList, jsonEquals, tryParseJson } from '#machinery';
import { prefixEnd } from '../../core/cache/keys';
import { parseListOptions } from '../../core/request/options';
import { type TransactionPart } from '../../storage/object-storage';
import { type Reader } from '../../storage/registry/reader';
import { type AdmissionPlugin, type AdmissionRequest, refusal } from '../admission';

const MAX_UNFINISHED_IN_NAMESPACE = 20;
const latest = parseListOptions(new URLSearchParams(), false);

/** Records who created a Release, and keeps its spec as that user wrote it. The controller writes with the author's rights (ADR 68). */
export function releaseAdmission(clock: Clock, reader: Pick<Reader, 'list'>): AdmissionPlugin {
  const isRelease = ({ resource: { definition } }: AdmissionRequest): boolean =>
    definition.group === releases.group && definition.plural === releases.plural;
  return {
    name: 'Release',
    mutate(request) {
      if (request.operation !== 'CREATE' || !isRelease(request)) return;
      const release = request.object as Release;
      // Schema validation will reject an object without a spec.
      if (!isObject(release.spec)) return;
      const { name: username, uid, groups } = request.user;
      const author = { username, groups: [...groups], ...(uid !== undefined && { uid }) };
      Object.assign(release.spec, { author, submittedAt: new Date(clock.now()).toISOString() });
    },
    validate(request) {
      if (request.operation === 'UPDATE' && request.resource.definition.group === 'apps')
        return protectImageVolumes(request);
      if (request.object === undefined || !isRelease(request)) return;
      const { spec } = request.object as Release;
      const old = request.old as DeepReadonly<Release> | undefined;
      if (old === undefined) return;
      const isSameApartFromCancel = jsonEquals({ ...spec, cancel: null }, { ...old.spec, cancel: null });
      const keepsCancel = old.spec.cancel === undefined || spec.cancel !== undefined;
      if (!isSameApartFromCancel || !keepsCancel)
        throw refusal(request, 'the spec of a release cannot change, except that cancel can be set');
    },
    reserve: async (request) =>
      request.operation === 'CREATE' && isRelease(request) ? reserveRoom(request, reader) : undefined,
  };
}

/** `nestor compose up` of version 0.3.0 cannot read an image's `VOLUME`s. It would restart a database without the claim that has its data. */
function protectImageVolumes(request: AdmissionRequest): void {
  const [before, after] = [request.old, request.object] as (DeepReadonly<Deployment> | undefined)[];
  const facts = before?.metadata?.annotations?.[workloadAnnotations.imageFacts];
  if (facts === undefined) return;
  const has = (annotation: string): boolean => after?.metadata?.annotations?.[annotation] !== undefined;
  const isFromEarlierCommand =
    has(workloadAnnotations.digest) && !has(workloadAnnotations.imageFacts) && !has(workloadAnnotations.startedBy);
  const images = tryParseJson(facts);
  if (!isFromEarlierCommand || !isObject(images)) return;
  const declared = Object.values(images).flatMap((image) =>
    isObject(image) && isStringList(image['volumes']) ? image['volumes'] : [],
  );
  const paths = new Set(declared.map((path) => posix.resolve('/', path)));
  const kept = new Set(listMountPaths(after));
  const lost = listMountPaths(before).find((path) => paths.has(path) && !kept.has(path));
  if (lost !== undefined)
    throw refusal(
      request,
      `it would lose the volume with the data of ${lost}; deploy this project with nestor 0.4.0 or later`,
    );
}

function listMountPaths(workload: DeepReadonly<Deployment> | undefined): string[] {
  const containers = workload?.spec?.template.spec?.containers ?? [];
  return containers.flatMap(({ volumeMounts = [] }) => volumeMounts.map(({ mountPath }) => mountPath));
}

/** The count is part of the transaction: it fails, and is repeated, if any gateway has created a Release in the namespace since. */
async function reserveRoom(request: AdmissionRequest, reader: Pick<Reader, 'list'>): Promise<TransactionPart> {
  const { resource, namespace } = request;
  const { items, metadata } = await reader.list(resource, namespace, latest);
  const unfinished = items.filter(({ object }) => !isFinished(object as DeepReadonly<Release>));
  if (unfinished.length >= MAX_UNFINISHED_IN_NAMESPACE)
    throw refusal(
      request,
      `the namespace has ${unfinished.length} releases that have not finished; wait, or cancel some`,
    );
  const key = resource.keyPrefix(namespace);
  const operand = Number(metadata.resourceVersion) + 1;
  return { compare: [{ key, rangeEnd: prefixEnd(key), target: 'create', result: 'less', operand }], success: [] };
}
