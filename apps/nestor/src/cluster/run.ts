import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import {
  digestVariable,
  isServerDirectory,
  recordProcess,
  releaseServerMemory,
  releaseStartupMemory,
  serverDirectory,
  sharedProcessName,
} from '#cluster';
import { nearestName, nodeNameOf, UserError } from '#machinery';
import { type App, type Declaration, processSettings, processUser, runProcess } from '#process';
import { components, electedComponents } from '../../../components';
import { runLasting } from './run-lasting';
import { runShared } from './run-shared';

/** Runs components in this process, each with its own identity and its own connection to NATS. Ends the process when they have stopped. */
export async function runComponents(names: readonly string[], { pki }: { readonly pki?: string }): Promise<void> {
  const root = pki && join(pki, '..', '..');
  const server = root && isServerDirectory(root) ? serverDirectory(root) : undefined;
  const { signal } = new AbortController();
  const releaseMemory = (): Promise<void> =>
    server ? releaseServerMemory(server, signal) : releaseStartupMemory(signal);
  if (server && process.connected && names.join() === sharedProcessName) {
    runShared((name, env) => chooseApps([name], pki, env, 'servers'), releaseMemory);
    // A full disk must not keep the server from starting.
    return recordProcess(server, sharedProcessName).catch(console.error);
  }
  const apps = chooseApps(names, pki, process.env);
  if (server === undefined || !process.env[digestVariable]) await runProcess(apps);
  else await runLasting(names.join(), apps, server);
  await releaseMemory();
}

function chooseApps(
  names: readonly string[],
  pki: string | undefined,
  variables: NodeJS.ProcessEnv,
  kind?: 'servers',
): App[] {
  const known = ['controllers', ...components.map(({ name }) => name)];
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined) {
    const meant = nearestName(unknown, known);
    throw new UserError(
      `there is no component ${unknown}; ${meant === undefined ? `there are ${known.join(', ')}` : `did you mean ${meant}?`}`,
    );
  }
  checkPrefixes(variables);
  const controllers = names.includes('controllers') ? electedComponents(kind) : [];
  const chosen = components.filter((component) => names.includes(component.name) || controllers.includes(component));
  return chosen.map((component) => {
    const env = environmentOf(component, variables);
    return { component, env: pki === undefined ? env : { ...identityOf(component, pki, env), ...env } };
  });
}

function prefixOf(component: string): string {
  return component.toUpperCase().replaceAll('-', '_');
}

/** Other programs use `__` too, so a variable counts only if its prefix is a component's, or nearly. @throws UserError for a mistyped one */
function checkPrefixes(env: NodeJS.ProcessEnv): void {
  const settingsOf = new Map(
    components.map(({ name, settings }) => [prefixOf(name), Object.keys({ ...settings, ...processSettings })]),
  );
  for (const [variable, text] of Object.entries(env)) {
    const [, prefix = '', name = ''] = /^(.+?)__(.+)$/.exec(variable) ?? [];
    const meantPrefix = text && prefix ? nearestName(prefix, [...settingsOf.keys()]) : undefined;
    if (meantPrefix === undefined) continue;
    const settings = settingsOf.get(meantPrefix) ?? [];
    const meantName = settings.includes(name) ? name : nearestName(name, settings);
    const meant = `${meantPrefix}__${meantName}`;
    if (meantName !== undefined && meant !== variable)
      throw new UserError(`the variable ${variable} is no setting; did you mean ${meant}?`);
    if (meantName === undefined && meantPrefix === prefix)
      console.error(
        `nestor: the variable ${variable} has no effect; docs/reference/configuration.md lists the settings`,
      );
  }
}

/** `NODE_AGENT__LISTEN_ADDRESS` is `LISTEN_ADDRESS` for the node agent alone. Empty variables count as absent. */
function environmentOf({ name }: Declaration, env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const prefix = `${prefixOf(name)}__`;
  const entries = Object.entries(env).filter(([, text]) => text);
  const own = entries.filter(([variable]) => variable.startsWith(prefix));
  return Object.fromEntries([
    ...entries,
    ...own.map(([variable, text]) => [variable.slice(prefix.length), text] as const),
  ]);
}

/** The settings for the component's folder of `nestor pki init`. */
function identityOf({ name, keys }: Declaration, pki: string, env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const names: Readonly<Record<string, string | undefined>> = {
    'node-agent': `node-${env['NODE_NAME'] ?? nodeNameOf(hostname())}`,
    // A server has one member, whose folder has the name of the component.
    store: isServerDirectory(join(pki, '..', '..')) ? undefined : env['STORE_NAME'],
  };
  const folder = join(pki, names[name] ?? name);
  if (!existsSync(folder)) {
    // A node may join with a token instead.
    if (name === 'node-agent' && env['BOOTSTRAP_TOKEN_FILE'] !== undefined) return {};
    throw new UserError(`${folder} does not exist; nestor pki init --directory ${pki} creates the identity of ${name}`);
  }
  const files = { TLS_CA_FILE: 'ca.crt', TLS_CERT_FILE: 'tls.crt', TLS_KEY_FILE: 'tls.key', ...keys };
  const settings = {
    ...Object.fromEntries(Object.entries(files).map(([setting, file]) => [setting, join(folder, file)])),
    // All components have certificates of one CA, but only gateways may read Secrets from the store.
    CLIENT_ALLOWED_NAMES: processUser('gateway'),
    PEER_ALLOWED_NAMES: processUser('store'),
  };
  const hasPeers = env['STORE_INITIAL_CLUSTER'] !== undefined;
  return Object.fromEntries(Object.entries(settings).filter(([setting]) => hasPeers || !setting.startsWith('PEER_')));
}
