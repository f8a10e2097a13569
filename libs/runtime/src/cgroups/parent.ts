import { type RuntimeInfo } from '../container-runtime';

/**
 * The control group of all pods of a cluster, in each hierarchy. Like the kubelet's `kubepods` it is a child of the root group: a
 * pod without a CPU request gets the smallest share of the pods' time, not of the machine's, so that other processes do not
 * starve it.
 */
export function cgroupOf(cluster: string): string {
  return `/nestor-${cluster}`;
}

/** The same group in the notation of the cgroup driver: systemd's takes slices only. Undefined without control groups. */
export function cgroupParentOf(cluster: string, driver: RuntimeInfo['cgroupDriver']): string | undefined {
  if (driver === 'none') return undefined;
  return driver === 'systemd' ? `nestor-${cluster}.slice` : cgroupOf(cluster);
}
