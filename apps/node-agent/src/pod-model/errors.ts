/** A container could not be created or started. `reason` and `message` are reported in its waiting state. */
export class ContainerError extends Error {
  override readonly name = 'ContainerError';

  constructor(
    readonly reason: string,
    message: string,
  ) {
    super(message);
  }
}

export function configError(message: string): ContainerError {
  return new ContainerError('CreateContainerConfigError', message);
}
