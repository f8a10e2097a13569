import { type ClusterAccess } from '#client';
import {
  type AdministratorOptions,
  ClusterUsers,
  isLocalCluster,
  isServerDirectory,
  readCredentials,
  withCluster,
} from '#cluster';
import { ApiError, terminalText, UserError } from '#machinery';
import { kubeconfig } from '#pki';
import { confirmRisks, type PlanFlags } from '#plans';
import { alignColumns, type OutputOptions, printJson, terminalDialog } from '#terminal';
import { addressForClients, readLocalServer } from '../../../server';

interface AddUserOptions extends AdministratorOptions, Pick<PlanFlags, 'accept'> {
  readonly role: string;
  readonly namespace?: readonly string[];
  readonly server?: string;
  readonly expires?: number;
}

/** Prints the kubeconfig, and nothing else, to standard output. */
export async function addUser(name: string, options: AddUserOptions): Promise<void> {
  const { role, namespace: namespaces = [] } = options;
  const access = await readCredentials(options);
  const server = options.server ?? (await serverForClients(options)) ?? access.server;
  if (!URL.canParse(server) || new URL(server).protocol !== 'https:')
    throw new UserError(`--server ${server} is no HTTPS URL, such as https://10.0.0.11:6443`);
  const hasAllRights = role === 'cluster-admin' && namespaces.length === 0;
  if (!hasAllRights)
    await confirmRisks(terminalDialog, options, await withUsers(access, (users) => users.findInheritedRoles(name)));
  const token = await withUsers(access, (users) => users.add(name, role, namespaces, options.expires));
  // Not proxy-url, which belongs to the administrator's network and may have a password.
  const tls = { 'tls-server-name': access.servername, 'insecure-skip-tls-verify': access.isInsecure || undefined };
  const cluster = server === access.server ? tls : {};
  process.stdout.write(
    kubeconfig({ name, server, caPem: access.ca, cluster, credentials: { token }, namespace: namespaces[0] }),
  );
  const where = namespaces.length === 0 ? 'the whole cluster' : namespaces.join(', ');
  console.error(`# ${name} has the role ${role} in ${where}. The kubeconfig is a secret, and is printed only once.`);
  for (const namespace of namespaces)
    console.error(`# ${await withUsers(access, (users) => users.describeReach(namespace))}`);
}

export async function grantRole(
  name: string,
  options: AdministratorOptions & Record<'role' | 'namespace', string>,
): Promise<void> {
  const { role, namespace } = options;
  await withUsers(await readCredentials(options), async (users) => {
    await users.grant(name, role, namespace);
    console.log(`${name} has the role ${role} in ${namespace}. ${await users.describeReach(namespace)}`);
  });
}

export async function listUsers(options: AdministratorOptions & OutputOptions): Promise<void> {
  const found = await withUsers(await readCredentials(options), (users) => users.list());
  if (options.output === 'json') return printJson(found);
  const rows = found.map(({ name, roles, created, expires }) => [
    name,
    [...new Set(roles.map(({ role }) => role))].join(',') || '<none>',
    roles.map(({ namespace }) => namespace ?? '<all>').join(',') || '<none>',
    created,
    expires,
  ]);
  console.log(alignColumns([['NAME', 'ROLE', 'NAMESPACES', 'CREATED', 'EXPIRES'], ...rows]));
}

export async function removeUser(name: string, options: AdministratorOptions): Promise<void> {
  const access = await readCredentials(options);
  await withUsers(access, (users) => users.remove(name));
  console.log(`user "${name}" removed`);
  for (const { harm, safeWay } of await withUsers(access, (users) => users.findInheritedRoles(name)))
    console.error(terminalText(`# ${harm}. ${safeWay}.`));
}

function withUsers<T>(access: ClusterAccess, use: (users: ClusterUsers) => Promise<T>): Promise<T> {
  return withCluster(access, (client) => use(new ClusterUsers(client))).catch((error: unknown) => {
    throw error instanceof ApiError ? new UserError(error.message, { cause: error }) : error;
  });
}

/** The API at its public or virtual address, if this machine is a server. */
async function serverForClients(options: AdministratorOptions): Promise<string | undefined> {
  if (!isLocalCluster(options) || !isServerDirectory(options.dataDir)) return undefined;
  const { config, self } = await readLocalServer(options.dataDir);
  return `https://${addressForClients(config, self.address)}:${config.options.port}`;
}
