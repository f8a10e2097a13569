import { execFileSync } from 'node:child_process';
import { dependenciesOf, networksOf, type Project } from '#compose';
import { durationMs, isObject } from '#machinery';
import { composeReference } from '../../tools/requirements';

/** Prints the project as Docker Compose reads it. Needs no engine. */
export function referenceConfig(
  cwd: string,
  args: readonly string[],
  env: Record<string, string>,
  input?: string,
): unknown {
  const output = execFileSync(composeReference(), [...args, 'config', '--format', 'json'], {
    cwd,
    env,
    input,
    stdio: 'pipe',
  });
  // The output is a Compose file again, so its dollar signs are doubled.
  return JSON.parse(output.toString().replaceAll('$$', () => '$'));
}

/** Values that one side writes and the other leaves out. */
const defaults: Readonly<Record<string, unknown>> = {
  'services.*.build.dockerfile': 'Dockerfile',
  'services.*.ports.*.mode': 'ingress',
  'services.*.ports.*.protocol': 'tcp',
  'services.*.depends_on.*.required': 'true',
  'services.*.volumes.*.bind.create_host_path': 'true',
};
/** Mappings whose keys the user chooses. */
const dictionary = /^(services|networks|volumes|configs|secrets|services\.\*\.(depends_on|networks))$/;
const freeText = /\.(environment|labels|args|sysctls|annotations|driver_opts)$/;
const duration = /\.(interval|timeout|start_period|start_interval|stop_grace_period|delay)$/;

/** One form for both programs: scalars as text, durations in milliseconds, and no defaults, extensions or empty values. */
function canonical(value: unknown, path: string): unknown {
  if (Array.isArray(value)) {
    const items = value.map((item) => canonical(item, `${path}.*`));
    return path.endsWith('.extra_hosts') ? items.map(String).sort() : items;
  }
  if (!isObject(value)) return scalarText(value, path);
  const emptyValue = path.endsWith('.labels') ? '' : null;
  if (freeText.test(path))
    return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, one ?? emptyValue]));
  if (dictionary.test(path))
    return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, canonical(one ?? {}, `${path}.*`)]));
  const entries = Object.entries(value).flatMap(([key, one]) => {
    const innerPath = path === '' ? key : `${path}.${key}`;
    const inner = canonical(one, innerPath);
    const isEmpty =
      typeof inner === 'object' && Object.keys(inner ?? {}).length === 0 && !/^(entrypoint|command)$/.test(key);
    // The labels of a `label_file` are in `labels`.
    if (key === 'label_file') return [];
    const isLeftOut = [undefined, '', 'false', defaults[innerPath]].includes(inner) || isEmpty || key.startsWith('x-');
    return isLeftOut ? [] : [[key, inner]];
  });
  return Object.fromEntries(entries);
}

function scalarText(value: unknown, path: string): string | undefined {
  if (typeof value === 'number' || typeof value === 'boolean') return String(value);
  if (typeof value !== 'string') return undefined;
  if (duration.test(path)) return String(durationMs(value));
  if (/(configs|secrets)\.\*\.mode$/.test(path)) return String(parseInt(value, 8));
  return value;
}

type Tree = Record<string, unknown>;

/** Brings both results into the same form. Nestor does not read the values of keys that have no effect, so the project must have none. */
export function comparable(project: Project, reference: unknown): [unknown, unknown] {
  const theirs = reference as Record<string, Record<string, Tree> | undefined>;
  const ours: Tree = {
    name: project.name,
    services: Object.fromEntries(project.selected.map((name) => [name, explicit(project, name)])),
  };
  // The reference prints only the resources that are in use.
  for (const kind of ['networks', 'volumes', 'configs', 'secrets'] as const)
    ours[kind] = Object.fromEntries(Object.keys(theirs[kind] ?? {}).map((key) => [key, project[kind][key]]));
  return [canonical(JSON.parse(JSON.stringify(ours)), ''), canonical(theirs, '')];
}

/** Adds what the reference derives when it loads, and Nestor when it converts. */
function explicit(project: Project, name: string): object {
  const service = project.services[name] ?? {};
  const { build, secrets, deploy, scale, pre_start: hooks } = service;
  const dependencies = Object.entries(dependenciesOf(service));
  return {
    ...service,
    networks: Object.fromEntries(networksOf(service).map((key) => [key, service.networks?.[key] ?? {}])),
    depends_on: Object.fromEntries(dependencies.map(([key, one]) => [key, { condition: 'service_started', ...one }])),
    secrets: secrets?.map((secret) => ({ target: `/run/secrets/${secret.source}`, ...secret })),
    pre_start: hooks?.map((hook) => ({ ...hook, image: hook.image ?? service.image })),
    deploy: deploy && { replicas: scale, ...deploy },
    pull_policy: service.pull_policy?.replace('if_not_present', 'missing'),
    build: build && {
      context: project.directory,
      ...build,
      args: Object.fromEntries(Object.entries(build.args ?? {}).filter(([, value]) => value !== null)),
    },
  };
}
