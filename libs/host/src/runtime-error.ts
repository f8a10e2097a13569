export type RuntimeErrorCode =
  | 'not-found'
  | 'image-not-found'
  | 'image-unauthorized'
  | 'registry-unavailable'
  | 'pull-failed'
  | 'invalid-image-name'
  | 'create-failed'
  | 'start-failed'
  | 'invalid-argument'
  | 'already-exists'
  | 'unavailable';

/** A failure of a container runtime or an image store. `message` is the runtime's own, and may be shown in a pod's status. */
export class RuntimeError extends Error {
  override readonly name = 'RuntimeError';

  constructor(
    readonly code: RuntimeErrorCode,
    message: string,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}
