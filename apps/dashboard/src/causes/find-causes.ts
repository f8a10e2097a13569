import { causesOf, diagnose, findCrowdingNotes, type Problem } from '#diagnosis';
import { type Coverage, gather, type GatherOptions, type Inspector, investigate } from '#diagnosis/gather';
import { type JsonValue } from '#machinery';
import { parseBody } from '../cluster/parse-body';

export interface FoundCauses extends Coverage {
  readonly causes: readonly Problem[];
}

export interface ClusterAccess {
  /** Returns the body of a GET request. @throws ApiError */
  readonly read: (path: string) => Promise<string>;
  readonly inspect: Inspector;
}

/** Reads the cluster, or the one namespace of `options`, and diagnoses it. @throws ApiError */
export async function findCauses(options: GatherOptions, { read, inspect }: ClusterAccess): Promise<FoundCauses> {
  const raw = async ({ path }: { readonly path: string }) => parseBody(await read(path)) as JsonValue;
  const snapshot = await gather({ raw }, options);
  const { all, ...coverage } = await investigate({ raw }, snapshot, (known) => ({ all: diagnose(known) }), inspect);
  all.push(...findCrowdingNotes(snapshot));
  const [name] = options.namespaces ?? [];
  return { causes: name === undefined ? all : causesOf(all, { kind: 'Namespace', name }), ...coverage };
}
