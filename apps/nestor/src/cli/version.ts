import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageRoot, version } from '#cluster';
import { kubernetesVersion } from '#machinery';
import { type OutputOptions, printJson } from '#terminal';

/** Prints what a bug report needs. */
export function printVersion({ output }: OutputOptions): void {
  const { version: node, platform, arch } = process;
  // scripts/prepare.mjs writes it, if the sources are a git checkout.
  const file = join(packageRoot, 'dist/commit');
  // This source map exists only after `nest build` or `nest start`, which leave `dist/commit` outdated.
  const isRebuilt = existsSync(join(packageRoot, 'dist/apps/nestor/main.js.map'));
  const commit = existsSync(file) && !isRebuilt ? readFileSync(file, 'utf8').trim() : 'unknown';
  if (output === 'json') printJson({ version, commit, kubernetes: kubernetesVersion, node, platform, arch });
  else
    console.log(
      `nestor ${version} (Kubernetes ${kubernetesVersion}, Node ${node}, ${platform}/${arch}, commit ${commit})`,
    );
}
