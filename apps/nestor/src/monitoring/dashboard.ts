import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { request } from 'node:https';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { rootCertificates } from 'node:tls';
import { type ClusterAccess } from '#client';
import {
  type AdministratorOptions,
  ask,
  commandFor,
  dataDirectory,
  type DataDirectory,
  readCredentials,
} from '#cluster';
import { UserError } from '#machinery';
import { kubeconfig as kubeconfigText } from '#pki';
import { withInterruption } from '#terminal';
import { startRemote, withTunnel } from './remote-dashboard';

export interface DashboardOptions extends AdministratorOptions {
  /** Print the link instead of opening it. */
  readonly url: boolean;
  /** URL of a dashboard that runs as a service. */
  readonly server?: string;
}

const POLL_MS = 50;
/** The first start creates the database. */
const START_MS = 120_000;
const RESPONSE_MS = 15_000;
/** Not `start` on Windows, which needs a shell. */
const browserOpeners: Readonly<Record<string, readonly [string, ...string[]]>> = {
  darwin: ['open'],
  win32: ['rundll32', 'url.dll,FileProtocolHandler'],
};

/** Opens the dashboard in the browser through a link that signs in once. Starts the dashboard if necessary. */
export async function openDashboard(options: DashboardOptions): Promise<void> {
  const directory = dataDirectory(options.dataDir);
  if (options.server !== undefined) return signIn(options.server, await readCredentials(options), options);
  // Beside a running local cluster, --kubeconfig only chooses the user.
  const isRemote = options.isRemote ?? (options.kubeconfig !== undefined && !(await ask(directory.socket, 'report')));
  if (!isRemote) return signIn(await startLocal(directory), await readCredentials(options), options);
  const access = await readCredentials(options);
  const { server, publicUrl } = await startRemote(access, START_MS);
  if (publicUrl !== undefined) return signIn(publicUrl, access, options);
  await withTunnel(access, server, async (url) => {
    await signIn(url, access, options);
    console.error(`Forwarding ${url} to the dashboard on ${server}. Press Ctrl+C to stop.`);
    await withInterruption((signal) => once(signal, 'abort'));
  });
}

async function signIn(server: string, access: ClusterAccess, options: DashboardOptions): Promise<void> {
  const link = new URL(`/login#code=${await requestCode(server, access)}`, server).href;
  if (options.url) return console.log(link);
  if (!(await openBrowser(link))) return console.log(`Open this link within five minutes; it works once:\n  ${link}`);
  console.log(`The browser opens ${server}`);
}

/** @returns the URL */
async function startLocal(directory: DataDirectory): Promise<string> {
  let report = await ask(directory.socket, 'dashboard');
  if (report === undefined) {
    throw new UserError(
      `no cluster is running on ${directory.root}: start one with ${commandFor(directory, 'up')}, or name a --server`,
    );
  }
  for (const deadline = Date.now() + START_MS; Date.now() < deadline; await sleep(POLL_MS)) {
    const { url, error } = report?.dashboard ?? {};
    if (url !== undefined) return url;
    if (error !== undefined) throw new UserError(`the dashboard does not start: ${error}`);
    // While the cluster itself starts, the command has no effect yet.
    report = await ask(directory.socket, report?.dashboard === undefined ? 'dashboard' : 'report');
  }
  throw new UserError(`the dashboard has not started within ${START_MS / 1000} s; look at ${directory.logFile}`);
}

/** The dashboard gets only the credentials of the current context, since it reads no files and runs no plugins. */
function signInKubeconfig({ server, cert, key, token, impersonation }: ClusterAccess): string {
  if (impersonation !== undefined)
    throw new UserError(
      'the dashboard cannot impersonate; use a kubeconfig without "as", such as one of nestor user add',
    );
  if (cert && key) return kubeconfigText({ server, credentials: { certificatePem: cert, keyPem: key } });
  if (token) return kubeconfigText({ server, credentials: { token } });
  throw new UserError('the kubeconfig has neither a token nor a client certificate');
}

/** Exchanges the credentials for the code of a link. The certificate must be of the cluster's authority, or a public one. */
async function requestCode(server: string, access: ClusterAccess): Promise<string> {
  const url = new URL('/api/session/links', server);
  const kubeconfig = signInKubeconfig(access);
  const ca = [...rootCertificates, ...(access.ca === undefined ? [] : [access.ca])];
  const response = await new Promise<{ readonly status: number; readonly body: string }>((resolve, reject) => {
    const options = { method: 'POST', ca, timeout: RESPONSE_MS, headers: { 'content-type': 'application/json' } };
    const sent = request(url, options, (response) => {
      text(response).then((body) => resolve({ status: response.statusCode ?? 0, body }), reject);
    });
    sent.once('timeout', () => sent.destroy(new Error('no response'))).once('error', reject);
    sent.end(JSON.stringify({ kubeconfig }));
  }).catch((error: Error) => {
    throw new UserError(`the dashboard at ${server} cannot be reached: ${error.message}`, { cause: error });
  });
  const { code, message } = parseResponse(response.body);
  if (response.status !== 201 || code === undefined) {
    throw new UserError(`the dashboard at ${server} refuses the kubeconfig: ${message ?? `status ${response.status}`}`);
  }
  return code;
}

function parseResponse(body: string): { readonly code?: string; readonly message?: string } {
  try {
    const { code, message } = JSON.parse(body) as { readonly code?: unknown; readonly message?: unknown };
    return { ...(typeof code === 'string' ? { code } : {}), ...(typeof message === 'string' ? { message } : {}) };
  } catch {
    return {};
  }
}

/** False if this machine has no browser to open, for example without a display. */
function openBrowser(link: string): Promise<boolean> {
  const [command, ...args] = browserOpeners[process.platform] ?? ['xdg-open'];
  if (process.platform === 'linux' && !process.env['DISPLAY'] && !process.env['WAYLAND_DISPLAY']) {
    return Promise.resolve(false);
  }
  return new Promise((resolve) => {
    const child = spawn(command, [...args, link], { stdio: 'ignore', detached: true });
    child.once('error', () => resolve(false));
    child.once('exit', (code) => resolve(code === 0));
    child.unref();
  });
}
