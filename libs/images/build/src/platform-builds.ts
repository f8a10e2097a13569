import { errorMessage, UserError } from '#machinery';
import { formatPlatform, machinePlatform, type Platform, runsOn } from '../../src/registry/platform';
import { type BuildRequest, inspectField, runBuild } from './builder';
import { type ImageReporter } from './image-reporter';
import { type PrivateTags } from './private-tags';

const ADVICE =
  "the base image must exist for it, and RUN needs an emulator (the package qemu-user-static). Docker needs buildx. --platform, or Compose's platform, selects other platforms.";

/**
 * Builds for the platforms in the request's `--platform`, or else for the nodes. Each gets a build of its own, because Docker's classic
 * store cannot hold an index. Resolves with the private tag of each platform's image.
 */
export async function buildForPlatforms(
  tags: PrivateTags,
  request: BuildRequest,
  nodes: readonly Platform[],
  reporter: ImageReporter,
): Promise<string[]> {
  const { builder } = tags;
  const chosen = request.flags.flatMap((flag) => /^--platform=(.+)/.exec(flag)?.[1]?.match(/[^,]+/g) ?? []);
  const flags = request.flags.filter((flag) => !flag.startsWith('--platform='));
  const platforms = [...new Set(chosen.length > 0 ? chosen : nodes.map(formatPlatform))].sort();
  const sources = new Map<string, string>();
  for (const platform of platforms) {
    const wanted = { os: 'linux', architecture: platform.split('/')[1] ?? platform };
    const isNative = runsOn(wanted, machinePlatform());
    const suffix = isNative || platforms.length === 1 ? '' : `-nestor-${wanted.architecture}`;
    if (sources.has(suffix)) throw new UserError(`--platform names ${wanted.architecture} twice`);
    const source = tags.create();
    const names = [...request.names.map((name) => name + suffix), source];
    const tryBuild = async (...more: string[]): Promise<boolean> => {
      await runBuild(builder, { ...request, names, flags: [...flags, `--platform=${platform}`, ...more] }, reporter);
      return runsOn({ ...wanted, architecture: (await inspectField(builder, source, 'Architecture')) ?? '' }, wanted);
    };
    try {
      // Docker's legacy builder takes the base image that it has, whatever its platform.
      if (!(await tryBuild()) && !(await tryBuild('--pull')))
        throw new UserError(`${builder} has ignored --platform=${platform}; the cluster is unchanged`);
    } catch (error) {
      throw isNative ? error : new UserError(`${errorMessage(error)}\nTo build for ${platform}, ${ADVICE}`);
    }
    sources.set(suffix, source);
  }
  return [...sources.values()];
}
