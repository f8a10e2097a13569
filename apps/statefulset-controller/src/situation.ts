import { isPodAvailable } from '#pods';
import { type RevisionView } from '#controller/revisions';
import { type ClaimView } from './claims';
import { type Repair } from './repair';
import { type PodView, type SetView } from './stateful-set';

/** What the next steps depend on. */
export interface Situation {
  readonly set: SetView;
  /** By ordinal. */
  readonly pods: ReadonlyMap<number, PodView>;
  /** The revision that pods had before the update. */
  readonly current: RevisionView;
  /** The revision with the set's template. */
  readonly update: RevisionView;
  readonly claim: (name: string) => ClaimView | undefined;
  /** Wall-clock milliseconds. */
  readonly now: number;
}

export type Step =
  | {
      readonly type: 'create';
      readonly pod: PodView;
      /** Are created before the pod. */
      readonly missingClaims: readonly ClaimView[];
      /** Names of claims that are being deleted. The pod cannot be created before they are gone. */
      readonly terminatingClaims: readonly string[];
      /** Names of claims that a different controller manages. */
      readonly unmanagedClaims: readonly string[];
    }
  | { readonly type: 'delete'; readonly pod: PodView }
  | { readonly type: 'repair'; readonly pod: PodView; readonly repair: Repair };

/** A pod that the set should have; without `pod` if it does not exist. */
export interface Replica {
  readonly index: number;
  readonly pod: PodView | undefined;
}

/** Running, ready for `minReadySeconds`, and not being deleted. */
export function isHealthy({ set, now }: Situation, pod: PodView): boolean {
  const isRunning = pod.status?.phase === 'Running' && pod.metadata?.deletionTimestamp === undefined;
  return isRunning && isPodAvailable(pod, set.spec?.minReadySeconds ?? 0, now);
}
