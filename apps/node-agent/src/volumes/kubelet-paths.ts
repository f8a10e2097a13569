import path from 'node:path';
import { type NodeConfig } from '../config';

export type KubeletPaths = Pick<NodeConfig, 'directory' | 'kubeletDirectory'>;

/** The directory itself, and the folders that the agent uses. Other folders may have data that pods have stored on the host. */
const folders = new Set(['', 'pods', 'plugins', 'plugins_registry', 'seccomp']);

/**
 * Manifests of CSI drivers and backup agents name the kubelet's directory. They get the node's directory in its place. The host gets
 * no link, because a real kubelet would follow it, and each agent would then delete the other's pods as orphans.
 *
 * @returns the path in the node's directory; undefined if `file` stands for itself
 */
export function redirectKubeletPath({ directory, kubeletDirectory }: KubeletPaths, file: string): string | undefined {
  const relative = path.relative(kubeletDirectory, path.resolve('/', file));
  return folders.has(relative.split(path.sep)[0]!) ? path.join(directory, relative) : undefined;
}
