import { thisArchitecture } from '#images';
import { errorMessage } from '#machinery';
import { type CgroupHierarchies } from '../../cgroups/hierarchies';
import { limitWrites } from '../../cgroups/limits';
import { RuntimeError } from '../../container-runtime';
import { encodeSteps } from '../launcher/encode-steps';
import { restrictDevices, containerSteps, processSteps } from '../launcher/launcher-steps';
import { startLaunched, startSocket } from '../launcher/start';
import { type OciProcess, type OciResources, type OciSpec } from '../oci/spec-types';
import { compileFilter, encodeFilter } from '../seccomp/compile-filter';
import { syscallArchitectures } from '../seccomp/syscall-numbers';

export type OciRuntimeName = 'crun' | 'runc' | 'launcher';

type Content = string | Uint8Array;

/** The differences between OCI runtimes with runc's command line. */
export interface Dialect {
  readonly name: OciRuntimeName;
  /** The name of a file that exists in a container's state directory between `create` and `start`. */
  readonly gate: string;
  /** The files of a bundle, by name. */
  bundle(spec: OciSpec): Readonly<Record<string, Content>>;
  /** The content of the file for `exec --process`. @param spec the configuration of the container */
  process(process: OciProcess, spec: OciSpec): Content;
  /** The content of the file for `update --resources`. */
  resources(resources: OciResources, spec: OciSpec): Content;
  /** Translates an error message to runc's wording. @param command the container's command, if known */
  message(said: string, command?: string): string;
  /**
   * Starts a created container without running the program. Absent: `start` of the command line.
   * @param state the container's state directory
   * @returns an error message; empty on success
   */
  readonly start?: (state: string) => Promise<string>;
}

function inJson(name: 'crun' | 'runc', message: Dialect['message']): Dialect {
  return {
    name,
    gate: 'exec.fifo',
    bundle: (spec) => ({ 'config.json': JSON.stringify(spec) }),
    process: (process) => JSON.stringify(process),
    resources: (resources) => JSON.stringify(resources),
    message,
  };
}

export const runc = inJson('runc', (said) => said.trim());

export const crun = inJson('crun', (said, command = '') =>
  said
    .trim()
    .replace(/executable file [`'"](.*?)['"`] not found in \$PATH.*/, 'exec: "$1": executable file not found in $PATH')
    // If the program is a directory, crun reports EPERM, but execve(2) EACCES.
    .replace(/open executable: Operation not permitted/, 'open executable: permission denied')
    .replace(/open executable: (.*)/, (_, reason: string) => `exec: "${command}": ${reason.toLowerCase()}`),
);

/**
 * Nestor's launcher. It reads a list of steps; `config.json` is for `exec`, which derives its own steps from it, and for
 * debugging.
 */
export function launcher(hierarchies: CgroupHierarchies): Dialect {
  return {
    name: 'launcher',
    gate: startSocket,
    bundle: (spec) => ({
      'config.json': JSON.stringify(spec),
      launch: encodeSteps(containerSteps(spec, hierarchies, filterOf(spec))),
    }),
    process: (process, spec) => encodeSteps(processSteps(restrictDevices(process, spec, hierarchies), filterOf(spec))),
    resources: (resources, { linux }) => encodeSteps(limitWrites(hierarchies, linux.cgroupsPath, resources)),
    message: (said) => said.trim(),
    start: startLaunched,
  };
}

/** The compiled seccomp filter of a container; undefined if it is unconfined. */
function filterOf({ linux: { seccomp } }: OciSpec): Uint8Array | undefined {
  if (seccomp === undefined) return undefined;
  try {
    return encodeFilter(compileFilter(seccomp, syscallArchitectures[thisArchitecture()]));
  } catch (error) {
    throw new RuntimeError('create-failed', `cannot load seccomp profile: ${errorMessage(error)}`);
  }
}
