// Reads volumes with the `docker` command, which also reaches an engine in a virtual machine or on another host.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { type Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { runProgram } from '#host';
import { errorMessage, UserError } from '#machinery';

interface DockerContainer {
  readonly Name: string;
  readonly State: { readonly Running: boolean; readonly StartedAt: string };
  readonly Config: { readonly Labels: Readonly<Record<string, string>> };
  readonly Mounts: readonly { readonly Name?: string; readonly Destination: string }[];
}

/** The label of the containers and the empty images through which volumes are read. Its value is the volume. */
const readerLabel = 'dev.nestor.reads-volume';

/** Resolves with the lines of the output. */
async function docker(args: readonly string[], input?: string): Promise<string[]> {
  const output = await runProgram('docker', args, { input, limitMs: 120_000 }).catch((error: unknown) => {
    throw new UserError(`cannot read Docker's volumes: ${errorMessage(error)}`);
  });
  return output.split('\n').filter(Boolean);
}

async function listContainers(...filters: string[]): Promise<DockerContainer[]> {
  const ids = await docker(['ps', '--all', '--quiet', ...filters.map((filter) => `--filter=${filter}`)]);
  return ids.length === 0 ? [] : (JSON.parse((await docker(['inspect', ...ids])).join('')) as DockerContainer[]);
}

/** The names of all volumes, and the anonymous volumes that the project's containers mount. */
export async function listDockerVolumes(project: string) {
  const label = 'com.docker.compose';
  const containers = await listContainers(`label=${label}.project=${project}`, `label=${label}.oneoff=False`);
  const anonymous = containers.flatMap(({ Config, Mounts }) =>
    Mounts.map(({ Name: name = '', Destination: path }) => ({
      service: Config.Labels[`${label}.service`],
      path,
      name,
    })),
  );
  const names = await docker(['volume', 'ls', '--quiet']);
  return { names, anonymous: anonymous.filter(({ name }) => /^[0-9a-f]{64}$/.test(name)) };
}

/** Rejects if a running container mounts the volume. Resolves with a text that changes when such a container starts. */
export async function requireIdleVolume(volume: string): Promise<string> {
  const users = await listContainers(`volume=${volume}`);
  const name = users.find(({ State }) => State.Running)?.Name.slice(1);
  if (name) throw new UserError(`Docker's container ${name} uses the volume ${volume}; run docker compose stop first`);
  return users.map(({ State }) => State.StartedAt).join();
}

/** Calls `use` with a tar archive that has the directory `volume`. Rejects if the archive may be incomplete or inconsistent. */
export async function readDockerVolume<T>(volume: string, use: (archive: Readable) => Promise<T>): Promise<T> {
  const label = `${readerLabel}=${volume}`;
  try {
    // Docker reads a volume only through a container. It never starts, so an empty archive will do as its image.
    const [image = ''] = await docker(['import', `--change=LABEL ${label}`, '-'], '\0'.repeat(1024));
    const [container] = await docker(['create', `--volume=${volume}:/volume:ro,nocopy`, image, 'none']);
    const starts = await requireIdleVolume(volume);
    const child = spawn('docker', ['cp', `${container}:/volume`, '-']);
    const copying = Promise.all([text(child.stderr), once(child, 'exit'), use(child.stdout)]);
    const [problem, , result] = await copying.finally(() => {
      child.kill('SIGKILL');
      child.stdout.destroy();
    });
    if (child.exitCode !== 0) throw new UserError(`cannot read Docker's volume ${volume}: ${problem.trim()}`);
    if ((await requireIdleVolume(volume)) !== starts)
      throw new UserError(`a container has used Docker's volume ${volume} during the copy; run the command again`);
    return result;
  } finally {
    // This includes what an interrupted command has left.
    for (const kind of ['container', 'image'])
      for (const id of await docker([kind, 'ls', '--all', '--quiet', `--filter=label=${label}`]))
        await docker([kind, 'rm', id]);
  }
}
