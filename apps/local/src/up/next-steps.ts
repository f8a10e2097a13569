import { join, relative } from 'node:path';
import { type ClusterReport, packageRoot } from '#cluster';
import { findProgram, pathDirectories } from '#host';
import { shellWord } from '#terminal';

const kubectlPage = 'https://kubernetes.io/docs/tasks/tools/#kubectl';

/** The commands to try on a cluster that has just started. */
export function describeNextSteps(report: ClusterReport, env: NodeJS.ProcessEnv = process.env): string {
  const steps =
    report.settings?.['federation'] === undefined
      ? ['kubectl get nodes', `kubectl apply -f ${shellWord(examplePath())}`, 'kubectl rollout status deployment/hello']
      : ['nestor federation join NAME --cluster-kubeconfig FILE', 'kubectl get clusters'];
  return [
    ...(hasKubectl(env) ? [] : [`kubectl is not on your PATH. To install it, see ${kubectlPage}\n`]),
    isRootsHome(report, env) ? 'Try it as root (sudo -s), who has the kubeconfig:' : 'Try it:',
    ...[...selection(report), ...steps].map((step) => `  ${step}`),
  ].join('\n');
}

function selection({ context, kubeconfig }: ClusterReport): string[] {
  if (context?.isCurrent === true) return [];
  if (context !== undefined) return [`kubectl config use-context ${shellWord(context.name)}`];
  return [
    process.platform === 'win32' ? `$env:KUBECONFIG="${kubeconfig}"` : `export KUBECONFIG=${shellWord(kubeconfig)}`,
  ];
}

/** Relative if it is below the working directory, as in a checkout. */
function examplePath(): string {
  const path = join(packageRoot, 'examples', 'hello');
  const short = relative(process.cwd(), path);
  return short === '' || short.startsWith('..') ? path : short;
}

/** sudo usually sets HOME to root's, so the user's own kubectl does not see the context. */
function isRootsHome({ context, kubeconfig }: ClusterReport, env: NodeJS.ProcessEnv): boolean {
  return env['SUDO_USER'] !== undefined && /^(\/var)?\/root\//.test(context?.file ?? kubeconfig);
}

function hasKubectl({ PATH = '', PATHEXT = '.exe' }: NodeJS.ProcessEnv): boolean {
  const endings = process.platform === 'win32' ? ['', ...PATHEXT.split(';')] : [''];
  return endings.some((ending) => findProgram(`kubectl${ending}`, pathDirectories({ PATH })) !== undefined);
}
