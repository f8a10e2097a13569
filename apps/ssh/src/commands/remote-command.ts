import { hash, randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { version } from '#cluster';
import { errorMessage, UserError } from '#machinery';
import { ChildExit, type Dialog, shellWord } from '#terminal';
import { type AgentClient } from '../connection/agent-client';
import { removeUpload, uploadFile } from '../connection/upload';
import { filesFolder, type Job } from '../protocol';
import { type CommandLine, flagValue, hasFlag, toArguments, withoutFlags } from './command-line';
import { type Destinations } from './laptop-contexts';
import { LaptopFiles } from './laptop-files';

/** The laptop acts on these flags itself. */
const laptopFlags = ['--ssh', '--via', '--context'];
/** These commands only read, or their result can be thrown away, so two runs never share a job. */
const transientCommand =
  /^(status|why|logs|support-bundle|token create|server (check|firewall|token|backup read)|.* (list|snapshots))$/;
const takesS3Credentials = /^server (restore|backup (list|read|restore))$/;
const s3Variables = ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY', 'AWS_SESSION_TOKEN'];
const RESULT_FILE = 'result';

/** What the laptop adds to the user's command. */
export interface RunOptions extends Pick<Job, 'packages'>, Pick<Job['caller'], 'context' | 'installsPackages'> {
  /** How ssh reaches the cluster's machines, for a message that names a command to run on one of them. */
  readonly destinations?: Destinations;
  /** Adds defaults, an address or a token. They do not change the command's ID. */
  readonly complete?: (line: CommandLine) => CommandLine;
}

/** The user's command, with the laptop's files that it names. */
export class RemoteCommand {
  /** The same for the same command line and files, so that a second run finds the job of the first. */
  readonly id: string;
  private readonly isTransient: boolean;

  private constructor(
    private readonly dialog: Dialog,
    readonly line: CommandLine,
    readonly files: LaptopFiles,
  ) {
    this.isTransient = transientCommand.test(line.name) || hasFlag(line, '--dry-run');
    const placed = files.placeIn('');
    const identity = [version, toArguments(withoutFlags(placed.line, '--ssh', '--via', '--yes')), placed.files];
    this.id = this.isTransient ? randomId() : hash('sha256', JSON.stringify(identity)).slice(0, 24);
  }

  /** @throws UserError if a file cannot be read */
  static async prepare(dialog: Dialog, line: CommandLine): Promise<RemoteCommand> {
    return new RemoteCommand(dialog, line, await LaptopFiles.read(line));
  }

  /**
   * Runs the command on the agent's machine, with its output on this terminal.
   * @throws ChildExit if it fails
   */
  async run(agent: AgentClient, options: RunOptions = {}): Promise<void> {
    const { complete = (line) => line, packages, destinations, ...caller } = options;
    const { machine } = agent;
    const { backup } = this.files;
    if (backup !== undefined) await uploadFile(machine, backup, backup.name, backup.path);
    const folder = filesFolder(this.id);
    const { line, files } = this.files.placeIn(folder);
    const paths = this.files.originalPaths(folder);
    const resultPath = this.resultPath();
    const resultFlag = ['--output', `${folder}/${RESULT_FILE}`] as const;
    if (resultPath !== undefined) paths.set(resultFlag[1], resultPath);
    const completed = withoutFlags(complete(line), ...laptopFlags);
    const job: Job = {
      id: this.id,
      args: toArguments(resultPath ? { ...completed, flags: [...completed.flags, resultFlag] } : completed),
      files,
      env: this.variables(),
      resultFile: resultPath && RESULT_FILE,
      packages,
      isTransient: this.isTransient,
      caller: { ...caller, destination: machine.name },
      isInteractive: this.dialog.isInteractive === true,
    };
    const result: Buffer[] = [];
    const advice: string[] = [];
    const code = await agent.runJob(job, async (stream, data) => {
      if (stream === 'file') return void result.push(data);
      // The standard output of a command that reads is data.
      if (stream === 'stderr' || !this.isTransient)
        advice.push(...data.toString().split('\n').filter(namesServerCommand));
      // The process handles errors of its output, such as a closed pipe.
      await new Promise((written) => process[stream].write(replacePaths(data, paths), written));
    });
    if (advice.length > 0) this.dialog.note(adviseOnCommands(advice, machine.name, destinations));
    // After a failure, the next run needs the copy again. A dry run leaves nothing behind, because a backup has all keys.
    if (backup !== undefined && (code === 0 || hasFlag(this.line, '--dry-run'))) await removeUpload(machine, backup);
    if (code !== 0) throw new ChildExit(code);
    if (resultPath !== undefined) await saveResult(resultPath, result);
  }

  /** Where the laptop saves the file that the command writes. */
  private resultPath(): string | undefined {
    if (this.line.name !== 'support-bundle') return undefined;
    const time = new Date().toISOString().replace(/[-:]|\.\d+/g, '');
    return resolve(flagValue(this.line, '--output') ?? `nestor-support-${time}.tar.gz`);
  }

  /** The laptop's credentials for S3 leave it only if the command would use them. */
  private variables(): Record<string, string> {
    const { name, operands } = this.line;
    const namesS3 = takesS3Credentials.test(name) && /^(restic:)?s3:/.test(operands[0] ?? '');
    if (!namesS3 || hasFlag(this.line, '--s3-credentials-file')) return {};
    return Object.fromEntries(s3Variables.flatMap((key) => (process.env[key] ? [[key, process.env[key]]] : [])));
  }
}

/**
 * Runs a command that the laptop needs for its own purposes, and resolves with its standard output.
 * @param note gets the command's notes
 * @throws UserError with the command's message
 */
export async function readFromCommand(
  agent: AgentClient,
  args: readonly string[],
  note: (text: string) => void = () => undefined,
): Promise<string> {
  const { name } = agent.machine;
  const job = { id: randomId(), args, isTransient: true, caller: { destination: name }, isInteractive: false };
  const output = { stdout: '', stderr: '', file: '' };
  const code = await agent.runJob(job, (stream, data) => void (output[stream] += data.toString()));
  if (code !== 0) throw new UserError(`on ${name}: ${output.stderr.replace(/^nestor: /gm, '').trim()}`);
  if (output.stderr !== '') note(output.stderr.trim());
  return output.stdout;
}

function randomId(): string {
  return randomBytes(12).toString('hex');
}

/** Whether a line advises a command that works only on the machine, and does not say how to run it from the laptop. */
function namesServerCommand(line: string): boolean {
  return (
    /\bnestor (server|node|upgrade|status) /.test(`${line} `.replace(/[,.;]/g, ' ')) && !/--(ssh|context)/.test(line)
  );
}

/**
 * The message may mean another machine than the one that has printed it, so this names them all.
 * @param advice the lines that name such commands
 */
function adviseOnCommands(advice: readonly string[], current: string, destinations: Destinations = {}): string {
  const known = Object.entries(destinations).map(([node, destination]) => `${node} is ${shellWord(destination)}`);
  const machines = known.length > 0 ? known.join(', ') : `this message is from ${shellWord(current)}`;
  const withoutSudo = advice.some((line) => line.includes('sudo nestor ')) ? 'leave out sudo, and ' : '';
  return `Note: to run a nestor command on one of the machines, ${withoutSudo}add --ssh with that machine (${machines}).`;
}

function replacePaths(data: Buffer, paths: ReadonlyMap<string, string>): Buffer {
  let replaced = data;
  for (const [copy, original] of paths)
    if (replaced.includes(copy)) replaced = Buffer.from(replaced.toString().replaceAll(copy, () => original));
  return replaced;
}

async function saveResult(path: string, content: readonly Buffer[]): Promise<void> {
  await writeFile(path, content, { flag: 'wx', mode: 0o600 }).catch((cause: unknown) => {
    throw new UserError(
      `cannot save ${path} on this computer: ${errorMessage(cause)}; choose another file with --output`,
    );
  });
}
