import { resolve } from 'node:path';
import { type Dictionary } from '../load/shapes';
import { isRemote } from '../load/values';
import { imageOf } from './container';
import { type ServiceContext } from './context';
import { contentOf } from './file-objects';

/** How to build the image of a service. */
export interface Build {
  readonly context: string;
  readonly tags: readonly string[];
  /** Flags that Docker, Podman and buildah have in common. */
  readonly flags: readonly string[];
  readonly inlineDockerfile?: string;
  /** By ID. */
  readonly secrets: Dictionary<Buffer>;
  /** `pull_policy: build` */
  readonly isAlwaysBuilt: boolean;
}

export function buildOf(context: ServiceContext): Build | undefined {
  const { build, platform, pull_policy: policy } = context.service;
  if (build === undefined) return undefined;
  const image = imageOf(context);
  if (!context.target.isManaged)
    context.note('build', `nothing is built for this cluster; push ${image} to a registry that it can pull from`);
  const directory = build.context ?? context.project.directory;
  const file = build.dockerfile && (isRemote(directory) ? build.dockerfile : resolve(directory, build.dockerfile));
  const assignments = (values: Dictionary<string | null> = {}): string[] =>
    Object.entries(values).flatMap(([name, value]) => (value === null ? [] : [`${name}=${value}`]));
  const ofService = Object.values(build.additional_contexts ?? {}).find((one) => one?.startsWith('service:'));
  if (ofService)
    throw context.error(
      'build.additional_contexts',
      `${ofService} is not supported; make it a stage of this Dockerfile`,
    );
  const values = {
    file: [file],
    target: [build.target],
    network: [build.network],
    platform: [platform],
    'shm-size': [build.shm_size],
    'build-arg': assignments(build.args),
    label: assignments(build.labels),
    'build-context': assignments(build.additional_contexts),
    'cache-from': build.cache_from ?? [],
    'add-host': (build.extra_hosts ?? []).map((entry) => entry.replace('=', ':')),
  };
  const flags = Object.entries(values).flatMap(([flag, list]) => list.filter(Boolean).map((one) => `--${flag}=${one}`));
  const secrets = (build.secrets ?? []).map((secret) => {
    if ([secret.mode, secret.uid, secret.gid].some((one) => one !== undefined))
      context.note('build.secrets', 'mode, uid and gid have no effect; set them in RUN --mount', secret);
    return [secret.target ?? secret.source, contentOf(context.project, 'secrets', secret.source)] as const;
  });
  return {
    context: directory,
    tags: [image, ...(build.tags ?? [])],
    flags: [...flags, ...(build.no_cache ? ['--no-cache'] : []), ...(build.pull ? ['--pull'] : [])],
    inlineDockerfile: build.dockerfile_inline,
    secrets: Object.fromEntries(secrets),
    isAlwaysBuilt: policy === 'build',
  };
}
