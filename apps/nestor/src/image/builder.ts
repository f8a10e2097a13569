import { spawn, type StdioOptions } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { mkdtemp, open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { tryProgram } from '#host';
import { UserError } from '#machinery';
import { progressStdio } from '#terminal';

export const builders = ['docker', 'podman', 'buildah'] as const;
/** A program that builds images, and keeps them. */
export type Builder = (typeof builders)[number];

/** Enough for an engine in a virtual machine to wake up. */
const probeMs = 30_000;

/** The first of the candidates that is installed and, for Docker, has its engine. @throws UserError with the problem of each */
export async function findBuilder(candidates: readonly Builder[]): Promise<Builder> {
  const problems: string[] = [];
  for (const builder of candidates) {
    const args = builder === 'docker' ? ['version', '--format', '{{.Server.Version}}'] : ['--version'];
    const result = await tryProgram(builder, args, { limitMs: probeMs }).catch(() => undefined);
    if (result?.code === 0) return builder;
    problems.push(`  ${builder}: ${result === undefined ? 'not installed' : result.stderr.trim() || 'no response'}`);
  }
  throw new UserError(`no image builder is available; install or start one of these:\n${problems.join('\n')}`);
}

/** Runs `<builder> build`, with its output on the terminal. @throws UserError */
export async function build(builder: Builder, args: readonly string[]): Promise<void> {
  await run(builder, ['build', ...args], progressStdio());
}

/** The ID of the builder's image; undefined if it has none of this name. */
export async function imageIdIn(builder: Builder, name: string): Promise<string | undefined> {
  const args =
    builder === 'buildah'
      ? ['inspect', '--type', 'image', '--format', '{{.FromImageID}}', name]
      : ['image', 'inspect', '--format', '{{.Id}}', name];
  const { code, stdout } = await tryProgram(builder, args, { limitMs: probeMs });
  return code === 0 ? `sha256:${stdout.trim().replace(/^sha256:/, '')}` : undefined;
}

/** Calls `use` with a temporary file that has the image, in the format of `docker save`. @throws UserError */
export async function withArchive(builder: Builder, name: string, use: (file: string) => Promise<void>): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'nestor-image-'));
  const file = join(directory, 'image.tar');
  // Ctrl-C ends the builder, whose failure then removes the file.
  const wait = (): void => undefined;
  const clean = (): void => rmSync(directory, { recursive: true, force: true });
  process.on('SIGINT', wait).once('exit', clean);
  try {
    if (builder === 'buildah')
      await run(builder, ['push', '--quiet', name, `docker-archive:${file}:${name}`], 'inherit');
    else {
      // Not with --output: a confined docker, like the snap, sees another temporary directory.
      const output = await open(file, 'w', 0o600);
      await run(builder, ['save', name], ['ignore', output.fd, 'inherit']).finally(() => output.close());
    }
    await use(file);
  } finally {
    process.off('SIGINT', wait).off('exit', clean);
    clean();
  }
}

async function run(builder: Builder, args: readonly string[], stdio: StdioOptions): Promise<void> {
  const child = spawn(builder, args, { stdio });
  const passOn = (): void => void child.kill('SIGTERM');
  process.once('SIGTERM', passOn);
  await once(child, 'exit').finally(() => process.off('SIGTERM', passOn));
  const { exitCode: code, signalCode: signal } = child;
  if (code !== 0)
    throw new UserError(`${builder} ${args[0]} failed (${signal ?? `exit code ${code}`}); the cluster is unchanged`);
}
