import { basename, resolve } from 'node:path';
import { createKubeconfigClient, loadKubeconfig } from '#client';
import { UserError } from '#machinery';
import { ChildExit } from '#terminal';
import { ClientProcess, StartError } from '../../../test-kit/src/client-process';
import { type Cluster } from '../../../test-kit/src/cluster';
import { ControlServer } from './control-server';
import { type TestClusterOptions, withTestCluster } from './with-test-cluster';

const FORWARDED_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT'] as const;
const CAUSES_SHOWN = 10;

/** `nestor test` */
export async function runTest(
  command: readonly string[],
  options: TestClusterOptions & { shared?: boolean },
): Promise<void> {
  const perPackage = options.shared === true ? undefined : withClusterPerPackage(command, options);
  const running = perPackage ? run(perPackage, '') : withTestCluster(options, (cluster) => runOn(cluster, command));
  const code = await running.catch((error: unknown) => {
    if (!(error instanceof StartError)) throw error;
    console.error(`nestor: ${error.message}`);
    return error.exitCode;
  });
  if (code !== 0) throw new ChildExit(code);
}

/**
 * `go test` runs packages at the same time, and each envtest suite expects an API server of its own: the webhooks of one would block
 * the next. So Go is told to run each package through this command. Undefined for other commands.
 */
function withClusterPerPackage(
  [program = '', verb, ...args]: readonly string[],
  { nodes, without, filename = [] }: TestClusterOptions,
): string[] | undefined {
  if (basename(program) !== 'go' || verb !== 'test') return undefined;
  if (args.some((arg) => /^--?(exec|C)(=|$)/.test(arg)))
    throw new UserError('go test with -exec or -C needs nestor test --shared');
  const flags = [`--nodes=${nodes}`, ...filename.map((path) => `--filename=${resolve(path)}`)];
  if (without !== undefined) flags.push(`--without=${without.join()}`);
  const words = [process.execPath, process.argv[1] ?? '', 'test', ...flags, '--'];
  // Go splits the value itself, without a shell, and has no escape for a quote.
  const unquotable = words.find((word) => word.includes('"'));
  if (unquotable !== undefined)
    throw new UserError(`go test cannot be given the quotes in ${unquotable}; add --shared`);
  return [program, verb, '-exec', words.map((word) => `"${word}"`).join(' '), ...args];
}

async function runOn(cluster: Cluster, command: readonly string[]): Promise<number> {
  const control = new ControlServer(cluster);
  try {
    const code = await run(command, cluster.kubeconfig, {
      NESTOR_TEST_URL: await control.listen(),
      USE_EXISTING_CLUSTER: 'true',
    });
    if (code !== 0) await printCauses(cluster);
    return code;
  } finally {
    control.close();
  }
}

async function run(command: readonly string[], kubeconfig: string, env?: NodeJS.ProcessEnv): Promise<number> {
  const client = await ClientProcess.start(command, { kubeconfig, env, stdio: 'inherit' });
  let signals = 0;
  const forward = (signal: NodeJS.Signals): void => client.signal(++signals < 3 ? signal : 'SIGKILL');
  for (const signal of FORWARDED_SIGNALS) process.on(signal, forward);
  try {
    return await client.ended;
  } finally {
    for (const signal of FORWARDED_SIGNALS) process.off(signal, forward);
  }
}

async function printCauses(cluster: Cluster): Promise<void> {
  const [{ diagnose, formatCauses }, { gather }] = await Promise.all([
    import('#diagnosis'),
    import('#diagnosis/gather'),
  ]);
  // Logs can be read only over HTTPS.
  const client = createKubeconfigClient(
    await loadKubeconfig({ kubeconfig: await cluster.writeKubeconfig(), isLocal: true }),
    { userAgent: 'nestor-test' },
  );
  try {
    await cluster.advance(0);
    const causes = diagnose(await gather(client, { now: cluster.clock.now() }));
    if (causes.length > 0)
      console.error(`\nThe command has failed. In its cluster:\n\n${formatCauses(causes.slice(0, CAUSES_SHOWN))}`);
    if (causes.length > CAUSES_SHOWN) console.error(`\n… and ${causes.length - CAUSES_SHOWN} more causes`);
  } finally {
    await client.close();
  }
}
