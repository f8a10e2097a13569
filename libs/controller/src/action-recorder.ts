import { type DeepReadonly, type KubernetesObject } from '#machinery';

/** An action of a component on an object, and its outcome. */
export interface Action {
  readonly regarding: DeepReadonly<KubernetesObject>;
  /** Another object that is involved. */
  readonly related?: DeepReadonly<KubernetesObject>;
  readonly type: 'Normal' | 'Warning';
  /** The outcome: `Scheduled`. */
  readonly reason: string;
  /** What the component did: `Binding`. */
  readonly action: string;
  /** Cut to 1,024 characters. */
  readonly note: string;
}

/**
 * Records events of `events.k8s.io/v1`, as upstream's scheduler does; an `EventRecorder` records events of the core API.
 * Repetitions for the same version of an object are counted in a series. Never rejects, never blocks.
 */
export interface ActionRecorder {
  record(action: Action): void;
}
