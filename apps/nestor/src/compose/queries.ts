// The commands that only print: `config`, `ls` and `port`.
import { resources } from '#api';
import { exportProject, imageOf, loadProject, type Project, projectLabel, serviceLabel } from '#compose';
import { compareText, groupBy, systemClock, UserError } from '#machinery';
import { alignColumns } from '#terminal';
import { formatYaml } from '#yaml-printer';
import { type ClusterOptions, withCluster, withRunningProject } from './cluster';
import { type ConvertOptions, printOrSave } from './convert';
import { requireRunningPods } from './exec';
import { projectOptionsOf, warningPrinter, withProjectErrors } from './options';
import { splitByService } from './pod-members';
import { podStateOf } from './pod-state';
import { listReplicas } from './ps';

const listings = {
  services: ({ selected }: Project) => selected,
  volumes: (project: Project) => Object.keys(exportProject(project)['volumes'] ?? {}),
  networks: (project: Project) => Object.keys(exportProject(project)['networks'] ?? {}),
  profiles: ({ services }: Project) =>
    [...new Set(Object.values(services).flatMap(({ profiles = [] }) => profiles))].sort(),
  images: (project: Project) =>
    project.selected.map((name) => imageOf({ project, name, service: project.services[name] ?? {} })),
};
type Listing = keyof typeof listings;

export async function config(
  named: readonly string[],
  options: ConvertOptions & Partial<Record<Listing | 'quiet', boolean>>,
): Promise<void> {
  const listing = (Object.keys(listings) as Listing[]).find((flag) => options[flag]);
  const source = projectOptionsOf(options, warningPrinter());
  const project = await withProjectErrors(() => loadProject(source, named, { readsEnvFiles: listing === undefined }));
  if (options.quiet === true) return;
  if (listing !== undefined) return listings[listing](project).forEach((line) => console.log(line));
  const file = exportProject(project);
  await printOrSave(
    options.format === 'json' ? `${JSON.stringify(file, undefined, 2)}\n` : formatYaml(file),
    options.output,
  );
}

export function ls(
  options: ClusterOptions & { all?: boolean; quiet?: boolean; filter?: RegExp; format: string },
): Promise<void> {
  return withCluster(options, async ({ client }) => {
    const { items } = await client.list(resources.pods, {
      namespace: options.namespace,
      labelSelector: `${projectLabel},${serviceLabel}`,
    });
    const replicas = items
      .flatMap(splitByService)
      .map((pod) => ({
        key: `${pod.metadata?.labels?.[projectLabel]} ${pod.metadata?.namespace}`,
        state: podStateOf(pod, systemClock.now()).state,
      }))
      .filter(({ state }) => options.all === true || state === 'running' || state === 'restarting')
      .sort((a, b) => compareText(a.key, b.key) || compareText(a.state, b.state));
    const projects = [...groupBy(replicas, ({ key }) => key)]
      .map(([key, own]) => {
        const [Name = '', Namespace = ''] = key.split(' ');
        const counts = [...groupBy(own, ({ state }) => state)].map(([state, { length }]) => `${state}(${length})`);
        // The cluster does not know the paths of the files.
        return { Name, Status: counts.join(', '), ConfigFiles: 'N/A', Namespace };
      })
      .filter(({ Name }) => options.filter?.test(Name) ?? true);
    if (options.quiet === true) for (const { Name } of projects) console.log(Name);
    else if (options.format === 'json') console.log(JSON.stringify(projects));
    else
      console.log(
        alignColumns([
          ['NAME', 'STATUS', 'NAMESPACE'],
          ...projects.map((one) => [one.Name, one.Status, one.Namespace]),
        ]),
      );
  });
}

export function port(
  service: string,
  target: number,
  options: ClusterOptions & { index?: number; protocol: string },
): Promise<void> {
  return withRunningProject(options, async (objects, cluster) => {
    const [pod] = await requireRunningPods(objects, service, options);
    const replica = (await listReplicas(objects, cluster, [service])).find(({ Name }) => Name === pod.metadata?.name);
    const found = replica?.Publishers.find((one) => one.TargetPort === target && one.Protocol === options.protocol);
    if (found === undefined)
      throw new UserError(`${service} does not publish port ${target}/${options.protocol}; see nestor compose ps`);
    console.log(`${found.URL.includes(':') ? `[${found.URL}]` : found.URL}:${found.PublishedPort}`);
  });
}
