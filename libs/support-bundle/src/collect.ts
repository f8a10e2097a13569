import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { parseDocument } from 'yaml';
import { asAdministrator, isServerDirectory, packageRoot, type ServerDirectory } from '#cluster';
import { errorMessage, unlessAborted } from '#machinery';
import { formatYaml } from '#yaml-printer';
import { ClusterObjects } from './cluster-objects';
import { hostFacts, outputOf, tailOf } from './host-facts';
import { Redactor } from './redactor';
import { logWithoutCommands, withoutCommands } from './without-commands';

export interface Bundle {
  /** Text without secrets, by path in the archive. */
  readonly files: ReadonlyMap<string, string>;
  /** What could not be collected, and why. */
  readonly problems: readonly string[];
}

const API_MS = 30_000;
const MAX_FILE_CHARACTERS = 8 << 20;

/** Collects what is available. A part that fails does not stop the others. */
export async function collectBundle(directory: ServerDirectory): Promise<Bundle> {
  const { root } = directory;
  const redactor = new Redactor();
  const contents = new Map<string, unknown>();
  const problems: string[] = [];
  const attempt = (name: string, read: () => Promise<unknown>): Promise<unknown> =>
    read().catch((error: unknown) => problems.push(`${name}: ${errorMessage(error)}`));
  const add = (name: string, read: () => Promise<unknown>): Promise<unknown> =>
    attempt(name, async () => contents.set(name, await read()));
  // In processes of their own, which a time limit can end.
  const nestor = (...args: string[]): Promise<string> =>
    outputOf(process.execPath, join(packageRoot, 'bin', 'nestor'), ...args);
  const isServer = isServerDirectory(root);
  const hasMembers = isServer || existsSync(directory.membersFile);
  const journal = ['--unit', 'nestor-server', '--lines', '3000', '--no-pager', '--quiet'];

  await Promise.all([
    add('version.txt', () => nestor('version')),
    add('status.txt', () => nestor('status', '--data-dir', root)),
    hasMembers && add('store-status.txt', () => nestor('store', 'status', '--data-dir', root)),
    add('host.txt', () => hostFacts(root)),
    add('cluster.json', () => tailOf(directory.clusterFile)),
    add('cluster.yaml', async () => withoutComments(await tailOf(directory.configFile))),
    isServer && add('logs/supervisor.log', () => outputOf('journalctl', ...journal)),
    ...logFiles(directory).map(([name, file]) => add(`logs/${name}`, () => tailOf(file))),
    attempt('the API', () =>
      asAdministrator({ dataDir: root }, (client) =>
        unlessAborted(AbortSignal.timeout(API_MS), async () => {
          const objects = new ClusterObjects(client, redactor);
          // Without the values of Secrets and of pods' variables, messages are not safe to include.
          await objects.learnSecrets();
          contents.set('pods.json', await objects.pods());
          await Promise.all([add('nodes.json', () => objects.nodes()), add('events.json', () => objects.events())]);
        }),
      ),
    ),
  ]);
  if (problems.length > 0) contents.set('problems.txt', `${problems.join('\n')}\n`);
  return {
    files: new Map([...contents].map(([name, content]) => [name, render(content, redactor)])),
    problems: problems.map((problem) => redactor.redact(problem)),
  };
}

/** The logs of components, by their name in the bundle. Those of containers and of PostgreSQL have the data of users. */
function logFiles({ root, logFile, members, logs }: ServerDirectory): (readonly [string, string])[] {
  const ofServer = existsSync(logs) ? readdirSync(logs).filter((name) => /\.log(\.1)?$/.test(name)) : [];
  const candidates = [
    ['nestor.log', logFile],
    ['nestor.log.1', `${logFile}.1`],
    ['nestor.out', join(root, 'nestor.out')],
    ['store-members.log', join(members, 'log')],
    ...ofServer.map((name) => [name, join(logs, name)] as const),
  ] as const;
  return candidates.filter(([, file]) => existsSync(file));
}

/** People keep old passwords in comments. */
function withoutComments(yaml: string): string {
  const document = parseDocument(yaml);
  const [error] = document.errors;
  // The parser's message quotes the file.
  if (error !== undefined) throw new Error(`invalid YAML in line ${error.linePos?.[0].line}`);
  return formatYaml(document.toJS());
}

function render(content: unknown, redactor: Redactor): string {
  const clean = (_: string, value: unknown): unknown =>
    typeof value === 'string' ? redactor.redact(withoutCommands(value)) : value;
  const text =
    typeof content === 'string'
      ? redactor.redact(logWithoutCommands(content))
      : `${JSON.stringify(content, clean, 1)}\n`;
  return text.length > MAX_FILE_CHARACTERS ? `${text.slice(0, MAX_FILE_CHARACTERS)}\n(the rest is left out)\n` : text;
}
