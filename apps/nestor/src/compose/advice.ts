import { defaultDataDirectory } from '#cluster';
import { shellWord } from '#terminal';
import { type ClusterOptions } from './options';

/** Messages also mention `run` and `watch` without advising them. */
const advisedCommand = /\bnestor compose (?!run [^-]|watch)[a-z][a-z-]*/g;

/** Adds the flags that select the project and the cluster to the commands in a message, so that they work as printed. */
export function completeAdvice(message: string, options: ClusterOptions): string {
  const cluster = formatFlags({ kubeconfig: options.kubeconfig, context: options.context });
  const project = formatFlags({
    file: options.file,
    'project-name': options.projectName,
    'project-directory': options.projectDirectory,
    'env-file': options.envFile,
    profile: options.profile,
    namespace: options.namespace,
    'data-dir': cluster || options.dataDir === defaultDataDirectory(process.env) ? undefined : options.dataDir,
  });
  return message
    .replaceAll(advisedCommand, (command) => command + project + cluster)
    .replaceAll(/\bkubectl(?= -n )/g, (command) => command + cluster);
}

/** What to do when RBAC has refused a request. Unlike kubectl, a project does not take the namespace of the context. */
export function adviseOnRole(options: ClusterOptions, ofContext: string | undefined, ofProject?: string): string {
  const role = `reading needs the role view, and changes need the role edit${ofProject ? ` in ${ofProject}` : ''}`;
  if (options.namespace !== undefined || (ofContext !== undefined && ofContext === ofProject)) return role;
  if (ofContext === undefined) return `${role}; if your role is limited to one namespace, add --namespace`;
  return `${role}; to use the namespace of your context, add --namespace ${ofContext}`;
}

function formatFlags(flags: Record<string, string | readonly string[] | undefined>): string {
  return Object.entries(flags)
    .flatMap(([flag, values = []]) => [values].flat().map((value) => ` --${flag} ${shellWord(value)}`))
    .join('');
}
