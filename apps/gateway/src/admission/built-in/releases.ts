import { isFinished, type Release, releases } from '#compose/releases';
import { type Clock, type DeepReadonly, isObject, jsonEquals } from '#machinery';
import { cachedObjects } from '../../extensions/uploads/image-users';
import { type AdmissionPlugin, type AdmissionRequest, refusal } from '../admission';

const MAX_UNFINISHED_IN_NAMESPACE = 20;

/** Records who created a Release, and keeps its spec as that user wrote it. The controller writes with the author's rights (ADR 68). */
export function releaseAdmission(clock: Clock): AdmissionPlugin {
  const isRelease = ({ resource: { definition } }: AdmissionRequest): boolean =>
    definition.group === releases.group && definition.plural === releases.plural;
  return {
    name: 'Release',
    mutate(request) {
      if (request.operation !== 'CREATE' || !isRelease(request)) return;
      const release = request.object as Release;
      // The schema refuses it.
      if (!isObject(release.spec)) return;
      const { name: username, uid, groups } = request.user;
      const author = { username, groups: [...groups], ...(uid !== undefined && { uid }) };
      Object.assign(release.spec, { author, submittedAt: new Date(clock.now()).toISOString() });
    },
    validate(request) {
      if (request.object === undefined || !isRelease(request)) return;
      const { spec } = request.object as Release;
      const old = request.old as DeepReadonly<Release> | undefined;
      if (old === undefined) return checkRoom(request);
      const isSameApartFromCancel = jsonEquals({ ...spec, cancel: null }, { ...old.spec, cancel: null });
      const keepsCancel = old.spec.cancel === undefined || spec.cancel !== undefined;
      if (!isSameApartFromCancel || !keepsCancel)
        throw refusal(request, 'the spec of a release cannot change, except that cancel can be set');
    },
  };
}

function checkRoom(request: AdmissionRequest): void {
  const unfinished = cachedObjects<Release>(request.resource, request.namespace).filter((one) => !isFinished(one));
  if (unfinished.length >= MAX_UNFINISHED_IN_NAMESPACE)
    throw refusal(
      request,
      `the namespace has ${unfinished.length} releases that have not finished; wait, or cancel some`,
    );
}
