import { version } from '#cluster';
import { kubernetesVersion } from '#machinery';
import { type OutputOptions, printJson } from '#terminal';

/** Prints what a bug report needs. */
export function printVersion({ output }: OutputOptions): void {
  const { version: node, platform, arch } = process;
  if (output === 'json') printJson({ version, kubernetes: kubernetesVersion, node, platform, arch });
  else console.log(`nestor ${version} (Kubernetes ${kubernetesVersion}, Node ${node}, ${platform}/${arch})`);
}
