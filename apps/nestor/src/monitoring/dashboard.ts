import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { type ClusterAccess } from '#client';
import { type AdministratorOptions, ask, dataDirectory, readCredentials } from '#cluster';
import { requestSignInLink, startLocalDashboard, startRemoteDashboard, withTunnel } from '#dashboard-access';
import { errorMessage } from '#machinery';
import { withInterruption } from '#terminal';

export interface DashboardOptions extends AdministratorOptions {
  /** Print the link instead of opening it. */
  readonly url: boolean;
  /** URL of a dashboard that runs as a service. */
  readonly server?: string;
}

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
  if (!isRemote) return signIn(await startLocalDashboard(directory), await readCredentials(options), options);
  const access = await readCredentials(options);
  const { server, publicUrl, domainUrl } = await startRemoteDashboard(access);
  if (publicUrl !== undefined) return signIn(publicUrl, access, options);
  const onProblem = (problem: string): void => console.error(`nestor: ${problem}`);
  try {
    if (domainUrl !== undefined) return await signIn(domainUrl, access, options);
  } catch (error) {
    onProblem(`${errorMessage(error)}; forwarding a port instead`);
  }
  await withTunnel(access, server, onProblem, async (url) => {
    await signIn(url, access, options);
    console.error(`Forwarding ${url} to the dashboard on ${server}. Press Ctrl+C to stop.`);
    await withInterruption((signal) => once(signal, 'abort'));
  });
}

async function signIn(server: string, access: ClusterAccess, options: DashboardOptions): Promise<void> {
  const link = await requestSignInLink(server, access);
  if (options.url) return console.log(link);
  if (!(await openBrowser(link))) return console.log(`Open this link within five minutes; it works once:\n  ${link}`);
  console.log(`The browser opens ${server}`);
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
