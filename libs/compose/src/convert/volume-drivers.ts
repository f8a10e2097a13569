// `driver` and `driver_opts` of a named volume.
import { type Volume } from '../load/keys';
import { resolvePath } from '../load/shapes';
import { ComposeError, positionOf } from '../problems';
import { sourcesOf } from '../project';
import { type ProjectContext, refuseOnServers } from './context';
import { memory, type VolumeSource } from './pod-mounts';

const honouredOption = /^(r?bind|r[ow]|addr=.*)$/;
/** Without these options, a mount is less protected than the file asks for. */
const protectingOption = /^(noexec|nosuid|sec=(?!sys$).*|xprtsec=.*)$/;

/** What the options of the driver `local` mount. Undefined for an ordinary volume. @throws ComposeError */
export function driverMountOf(
  context: ProjectContext,
  key: string,
  volume: Volume,
): { source: VolumeSource; isReadOnly: boolean } | undefined {
  const { driver, driver_opts: { type, device } = {} } = volume;
  if (driver && driver !== 'local') {
    const wayOut = 'remove driver and driver_opts, and choose a storage class with x-nestor.class';
    const problem = `the driver ${driver} is not supported, so the data would be on the cluster's own storage`;
    throw new ComposeError(positionOf(volume, 'driver'), `volumes.${key}: ${problem}; ${wayOut}`);
  }
  checkMountOptions(context, key, volume);
  if (type === undefined && device === undefined) return undefined;
  return { source: sourceOf(context, key, volume), isReadOnly: optionsOf(volume).includes('ro') };
}

function optionsOf({ driver_opts: { type: _type, device: _device, o = '', ...others } = {} }: Volume): string[] {
  return [...o.split(',').filter(Boolean), ...Object.keys(others)];
}

/** @throws ComposeError */
export function checkMountOptions(context: ProjectContext, key: string, volume: Volume): void {
  const position = positionOf(volume, 'driver_opts');
  const unused = optionsOf(volume).filter((option) => !honouredOption.test(option));
  const protecting = unused.find((option) => protectingOption.test(option));
  if (protecting !== undefined) {
    const problem = `the option ${protecting} is not supported`;
    const wayOut = 'remove it to mount without that protection';
    refuseOnServers(context, new ComposeError(position, `volumes.${key}: ${problem}; ${wayOut}`));
  }
  const names = unused.filter((option) => option !== protecting).map((option) => option.split('=')[0]);
  if (names.length > 0) context.note(position, `volumes.${key}: the options ${names.join(', ')} have no effect`);
}

function sourceOf({ project }: ProjectContext, key: string, volume: Volume): VolumeSource {
  const { type, device } = volume.driver_opts ?? {};
  const options = optionsOf(volume);
  const refuse = (problem: string) => new ComposeError(positionOf(volume, 'driver_opts'), `volumes.${key}: ${problem}`);
  if (type === 'tmpfs') {
    const users = project.selected.filter((name) => sourcesOf(project.services[name] ?? {}, 'volumes').includes(key));
    if (users.length > 1)
      throw refuse(`${users.join(' and ')} would each get a tmpfs of their own; remove driver_opts`);
    return memory();
  }
  if (device && options.some((option) => /^r?bind$/.test(option)))
    return { hostPath: { path: resolvePath(device, project.directory) } };
  const [, host, path] = /^(.*):(\/.*)$/.exec(device ?? '') ?? [];
  const server = options.find((option) => option.startsWith('addr='))?.slice('addr='.length) ?? host;
  if (type?.startsWith('nfs') && server && path) return { nfs: { server, path } };
  throw refuse('driver_opts can only mount a directory (o: bind), NFS or a tmpfs');
}
