import { basename } from 'node:path';
import { resources } from '#api';
import { createKubeconfigClient, loadKubeconfig } from '#client';
import { diagnose, type Problem } from '#diagnosis';
import { gather } from '#diagnosis/gather';
import { UserError } from '#machinery';
import { ClientProcess } from '../../src/client-process';
import { type Cluster } from '../../src/cluster';
import { ControlServer } from './control-server';
import { type TestClusterOptions, withTestCluster } from './with-test-cluster';

export interface TestRun extends TestClusterOptions {
  /** The command line that gives one package of `go test` a cluster of its own. Absent: all packages share a cluster. */
  readonly packageRunner?: readonly string[];
  /** Gets what is wrong in the cluster of a command that has failed, and whether that cluster has had pods. */
  readonly onFailure: (causes: readonly Problem[], hadPods: boolean) => void;
}

const FORWARDED_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT'] as const;

/**
 * Runs a command with a new cluster in `KUBECONFIG`, and resolves with its exit code. It gets the streams and signals of this process.
 * @throws StartError if the program cannot be started
 */
export async function runTestCommand(command: readonly string[], options: TestRun): Promise<number> {
  const perPackage = options.packageRunner && withClusterPerPackage(command, options.packageRunner);
  if (perPackage !== undefined) return run(perPackage, '');
  return withTestCluster(options, async (cluster) => {
    const control = new ControlServer(cluster);
    try {
      const env = { NESTOR_TEST_URL: await control.listen(), USE_EXISTING_CLUSTER: 'true' };
      const code = await run(command, cluster.kubeconfig, env);
      if (code !== 0) await reportFailure(cluster, options);
      return code;
    } finally {
      control.close();
    }
  });
}

/**
 * `go test` runs packages at the same time, and each envtest suite expects an API server of its own: the webhooks of one would block
 * the next. So Go is told to run each package through `runner`. Undefined for other commands.
 */
function withClusterPerPackage(
  [program = '', verb, ...args]: readonly string[],
  runner: readonly string[],
): string[] | undefined {
  if (basename(program) !== 'go' || verb !== 'test') return undefined;
  if (args.some((arg) => /^--?(exec|C)(=|$)/.test(arg)))
    throw new UserError('go test with -exec or -C needs nestor test --shared');
  // Go splits the value itself, without a shell, and has no escape for a quote.
  const unquotable = runner.find((word) => word.includes('"'));
  if (unquotable !== undefined)
    throw new UserError(`go test cannot be given the quotes in ${unquotable}; add --shared`);
  return [program, verb, '-exec', runner.map((word) => `"${word}"`).join(' '), ...args];
}

async function run(command: readonly string[], kubeconfig: string, env?: NodeJS.ProcessEnv): Promise<number> {
  const client = await ClientProcess.start(command, { kubeconfig, env, stdio: 'inherit' });
  let signals = 0;
  const forward = (signal: NodeJS.Signals): void => {
    signals += 1;
    client.signal(signals < 3 ? signal : 'SIGKILL');
  };
  for (const signal of FORWARDED_SIGNALS) process.on(signal, forward);
  try {
    return await client.ended;
  } finally {
    for (const signal of FORWARDED_SIGNALS) process.off(signal, forward);
  }
}

async function reportFailure(cluster: Cluster, { onFailure }: TestRun): Promise<void> {
  // Logs can be read only over HTTPS.
  const access = await loadKubeconfig({ kubeconfig: await cluster.writeKubeconfig(), isLocal: true });
  const client = createKubeconfigClient(access, { userAgent: 'nestor-test' });
  try {
    await cluster.advance(0);
    // Events outlive the pod of a failed hook, which Helm may have deleted.
    const { items } = await client.list(resources.events, { fieldSelector: 'involvedObject.kind=Pod' });
    onFailure(diagnose(await gather(client, { now: cluster.clock.now() })), items.length > 0);
  } finally {
    await client.close();
  }
}
