/** The oldest versions that are known to apply the OCI mount option `rro`. Older ones may ignore it without an error. */
const minimumVersions: Readonly<Record<string, string>> = { runc: '1.1', crun: '1.8', launcher: '1.0' };
/** Recursive read-only mounts need mount_setattr(2), which was added in Linux 5.12. */
const minimumKernel = '5.12';

/** Whether an OCI runtime can make a mount and all mounts below it read-only. False for unknown runtimes. */
export function supportsRecursiveReadOnly(ociRuntime: string, version: string, kernelVersion: string): boolean {
  const minimum = minimumVersions[ociRuntime];
  return minimum !== undefined && isAtLeast(version, minimum) && isAtLeast(kernelVersion, minimumKernel);
}

/** Whether a Docker engine supports recursive read-only mounts with its default OCI runtime. */
export function engineSupportsRecursiveReadOnly(
  apiVersion: string,
  ociRuntime: string,
  kernelVersion: string,
): boolean {
  return isAtLeast(apiVersion, '1.44') && ociRuntime === 'runc' && isAtLeast(kernelVersion, minimumKernel);
}

/** Compares the major and minor numbers of versions such as `6.1.0-18-amd64`. */
export function isAtLeast(version: string, minimum: string): boolean {
  const numbersOf = (text: string): number[] => text.split('.').map((part) => Number.parseInt(part, 10));
  const [major = 0, minor = 0] = numbersOf(version);
  const [minimumMajor = 0, minimumMinor = 0] = numbersOf(minimum);
  return major > minimumMajor || (major === minimumMajor && minor >= minimumMinor);
}
