import { PassThrough, Readable, Writable } from 'node:stream';
import { type ServerAccess } from '#client';
import { execInPod } from '#client/streams';
import { errorMessage, UserError } from '#machinery';
import { terminalText } from '#terminal';
import { commandOf, exitCodeOf } from './exec';
import { type Owner } from './file-archive';
import { type LivePod } from './pod-state';

const MAX_ERROR_LENGTH = 2000;

/** Runs the image's programs on a container's files: as root like Docker, or as the container's user if the cluster refuses that. */
export class ContainerFiles {
  private constructor(
    private readonly access: ServerAccess,
    private readonly pod: LivePod,
    private readonly user?: string,
  ) {}

  static async open(access: ServerAccess, pod: LivePod): Promise<ContainerFiles> {
    const asRoot = new ContainerFiles(access, pod, '0');
    // Without capabilities, root can write less than the owner of the files.
    const isUseful = !pod.spec?.containers[0]?.securityContext?.capabilities?.drop?.length;
    // Any other problem shows again in the first command.
    return isUseful && (await asRoot.isDirectory('/').catch(() => false)) ? asRoot : new ContainerFiles(access, pod);
  }

  async isDirectory(path: string): Promise<boolean> {
    return (await this.run(['sh', '-c', 'test -d "$0"', path], { highestExitCode: 1 })) === 0;
  }

  /** The user of the container's own processes. */
  async readUser(): Promise<Owner> {
    const stdout = new PassThrough();
    const script = 'while read -r key id _; do case $key in [UG]id:) echo "$id";; esac; done </proc/self/status';
    await new ContainerFiles(this.access, this.pod).run(['sh', '-c', script], { stdout });
    const [uid = 0, gid = 0] = String(stdout.read()).match(/\d+/g)?.map(Number) ?? [];
    return { uid, gid };
  }

  async extract(directory: string, archive: AsyncIterable<Buffer>): Promise<void> {
    await this.run(['tar', '-xf', '-', '-C', directory], { stdin: Readable.from(archive) });
  }

  /** @returns the exit code @throws UserError with the program's message */
  async run(
    words: readonly string[],
    { highestExitCode = 0, ...streams }: { stdin?: Readable; stdout?: Writable; highestExitCode?: number } = {},
  ): Promise<number> {
    const { access, pod, user } = this;
    let said = '';
    const stderr = new Writable({
      write(chunk: Buffer, _, done) {
        said = `${said}${chunk.toString()}`.slice(0, MAX_ERROR_LENGTH);
        done();
      },
    });
    const failed = new AbortController();
    for (const stream of [streams.stdin, streams.stdout]) stream?.on('error', (error: Error) => failed.abort(error));
    const container = pod.spec?.containers[0]?.name ?? '';
    const request = { container, command: commandOf(words, { user }), ...streams, stderr, signal: failed.signal };
    const status = await execInPod(access, pod, request).catch((error: unknown) => {
      throw new UserError(`cannot copy the files of ${container}: ${errorMessage(failed.signal.reason ?? error)}`);
    });
    const exitCode = exitCodeOf(status);
    if (exitCode <= highestExitCode) return exitCode;
    const problem = [126, 127].includes(exitCode)
      ? `the image needs ${words[0]}`
      : said.split('\n')[0] || `exit code ${exitCode}`;
    const remedy = /permission denied/i.test(problem)
      ? "; give them to the container's user, as with COPY --chown"
      : '';
    throw new UserError(`cannot copy the files of ${container}: ${terminalText(problem)}${remedy}`);
  }
}
