import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { dirname, resolve } from 'node:path';
import { errorMessage, readAtMost } from '#machinery';

/** `users[].user.exec` of a kubeconfig. */
export interface ExecConfig {
  readonly apiVersion?: string;
  readonly command: string;
  readonly args?: readonly string[] | null;
  readonly env?: readonly { readonly name: string; readonly value: string }[] | null;
  readonly installHint?: string;
  readonly interactiveMode?: 'Never' | 'IfAvailable' | 'Always';
  readonly provideClusterInfo?: boolean;
}

export interface ExecCredential {
  readonly token?: string;
  readonly clientCertificateData?: string;
  readonly clientKeyData?: string;
}

/** Leaves time to sign in with a browser. */
const timeoutMs = 300_000;
const largestOutput = 1024 * 1024;

/**
 * Runs a credential plugin (KEP-541). Its prompts and errors go to this process's stderr.
 * @param file the kubeconfig, to which a command with a slash is relative
 */
export async function runCredentialPlugin(
  exec: ExecConfig,
  file: string,
  cluster: object,
  env: NodeJS.ProcessEnv,
): Promise<ExecCredential> {
  const interactive = exec.interactiveMode !== 'Never' && process.stdin.isTTY === true;
  if (exec.interactiveMode === 'Always' && !interactive)
    throw new Error(`the credential plugin ${exec.command} needs a terminal as standard input`);
  const spec = { interactive, ...(exec.provideClusterInfo ? { cluster } : {}) };
  const command = exec.command.includes('/') ? resolve(dirname(file), exec.command) : exec.command;
  const child = spawn(command, exec.args ?? [], {
    env: {
      ...env,
      ...Object.fromEntries((exec.env ?? []).map(({ name, value }) => [name, value])),
      KUBERNETES_EXEC_INFO: JSON.stringify({ apiVersion: exec.apiVersion, kind: 'ExecCredential', spec }),
    },
    stdio: [interactive ? 'inherit' : 'ignore', 'pipe', 'inherit'],
  });
  try {
    const closed = once(child, 'close', { signal: AbortSignal.timeout(timeoutMs) });
    const [output] = await Promise.all([
      readAtMost(child.stdout, largestOutput, () => new Error('its output is too long')),
      closed,
    ]);
    if (child.exitCode !== 0) throw new Error(`it ended with ${child.exitCode ?? child.signalCode}`);
    return parseCredential(output.toString(), exec);
  } catch (error) {
    const hint = exec.installHint === undefined ? '' : `\n${exec.installHint}`;
    throw new Error(`the credential plugin ${exec.command} failed: ${errorMessage(error)}${hint}`, { cause: error });
  } finally {
    child.kill();
  }
}

function parseCredential(output: string, exec: ExecConfig): ExecCredential {
  let status: ExecCredential | undefined;
  let apiVersion: string | undefined;
  try {
    ({ status, apiVersion } = JSON.parse(output) as { status?: ExecCredential; apiVersion?: string });
  } catch {
    // The parser's message would quote the output, which may hold a token.
    throw new Error('its output is not JSON');
  }
  if (apiVersion !== undefined && apiVersion !== exec.apiVersion)
    throw new Error(`it returned ${apiVersion}, but the kubeconfig asks for ${exec.apiVersion}`);
  if (!status?.token && !status?.clientKeyData) throw new Error('it returned neither a token nor a certificate');
  return status;
}
