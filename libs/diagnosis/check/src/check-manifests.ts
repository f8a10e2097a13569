import { diagnose, finding, type ObjectRef, type Problem, refKey, refOf, type Snapshot, toCause } from '#diagnosis';
import { gather } from '#diagnosis/gather';
import { isObject, type KubernetesObject } from '#machinery';
import { judge, type TargetCluster, withProvenSeverity } from './assumptions';
import { installationOf } from './installation';
import { findLeniencies, type Leniency } from './leniencies';
import { type Location, type Manifest, type ManifestSet } from './manifests';
import { type Applied, type SimulatedCluster, Simulation } from './simulation';

export interface CheckSettings extends TargetCluster {
  readonly namespace: string;
  readonly nodeCpu: string;
  readonly nodeMemory: string;
}

/** Starts a cluster whose node has this capacity. */
export type StartCluster = (node: { readonly cpu: string; readonly memory: string }) => Promise<SimulatedCluster>;

export type LocatedCause = Problem & Location;

export interface CheckResult {
  readonly causes: readonly LocatedCause[];
  /** What the simulated cluster lacks, but a real one may have. */
  readonly assumptions: readonly LocatedCause[];
  /** Custom resources without their CRD, whose fields nothing has validated. */
  readonly unchecked: readonly (ObjectRef & Location)[];
  readonly leniencies: readonly Leniency[];
}

/** The cluster is idle when it is read, so the rules need not wait for a volume to be bound. */
const patienceMs = 5000;

/** Applies manifests to a new simulated cluster, diagnoses it, and stops it. */
export async function checkManifests(
  { manifests, unparsed }: ManifestSet,
  settings: CheckSettings,
  startCluster: StartCluster,
): Promise<CheckResult> {
  const { applied, snapshot } = await simulate(manifests, settings, startCluster);
  const routes = applied.unchecked
    .filter(({ object }) => object.kind === 'HTTPRoute' && hasRouteShape(object))
    .map((manifest) => {
      const { object } = manifest;
      const route: KubernetesObject = {
        ...object,
        metadata: { ...object.metadata, namespace: object.metadata?.namespace ?? settings.namespace },
      };
      return { manifest, route, ref: refOf(route) };
    });
  const objects = [...snapshot.objects, ...applied.withheld, ...routes.map(({ route }) => route)];
  const sources = new Map([...applied.accepted, ...routes].map(({ ref, manifest }) => [refKey(ref), manifest]));
  const installation = installationOf(manifests, applied, settings.namespace);
  const found = diagnose({ ...snapshot, objects, installation, isSimulated: true }).flatMap(
    (cause) => locate(cause, sources) ?? [],
  );
  const verdictOf = judge(applied, settings);
  const rejected = [
    ...unparsed.map(({ message, ...location }) =>
      rejection({ apiVersion: '', kind: 'File', name: location.file }, message, location),
    ),
    ...applied.rejections.map(({ ref, message, manifest, field }) => ({
      ...rejection(ref, message, manifest.locate(field)),
      field,
    })),
  ];
  return {
    causes: [...rejected, ...found.filter((cause) => verdictOf(cause) === 'finding').map(withProvenSeverity)],
    assumptions: found.filter((cause) => verdictOf(cause) === 'assumption'),
    unchecked: applied.unchecked.map((manifest) => ({ ...refOf(manifest.object), ...manifest.locate() })),
    leniencies: findLeniencies(applied.accepted),
  };
}

async function simulate(
  manifests: readonly Manifest[],
  settings: CheckSettings,
  startCluster: StartCluster,
): Promise<{ applied: Applied; snapshot: Snapshot }> {
  const cluster = await startCluster({ cpu: settings.nodeCpu, memory: settings.nodeMemory });
  try {
    const simulation = new Simulation(cluster, settings.namespace);
    await simulation.applyAll(manifests);
    return {
      applied: simulation.applied,
      snapshot: await gather(cluster.client, { now: cluster.now() + patienceMs }),
    };
  } finally {
    await cluster.stop();
  }
}

function rejection(ref: ObjectRef, message: string, location: Location): LocatedCause {
  return { ...toCause(finding('manifest-rejected', ref, { message })), ...location };
}

/** A cause in an object that a controller made, such as the claim of a StatefulSet, is shown at the manifest that it affects. */
function locate(cause: Problem, sources: ReadonlyMap<string, Manifest>): LocatedCause | undefined {
  const own = sources.get(refKey(cause.object));
  if (own !== undefined) return { ...cause, ...own.locate(cause.field) };
  const affected = cause.affected.map((ref) => sources.get(refKey(ref))).find(Boolean);
  const field =
    cause.object.kind === 'PersistentVolumeClaim' ? ['spec', 'volumeClaimTemplates', 0, ...(cause.field ?? [])] : [];
  return affected && { ...cause, ...affected.locate(field) };
}

/** Without the CRD nothing has validated a route, and the rules rely on its lists being lists of objects. */
function hasRouteShape(value: unknown): boolean {
  if (!isObject(value)) return false;
  return ['spec', 'rules', 'matches', 'backendRefs', 'parentRefs'].every((key) => {
    const child = value[key];
    if (child === undefined) return true;
    return key === 'spec' ? hasRouteShape(child) : Array.isArray(child) && child.every(hasRouteShape);
  });
}
