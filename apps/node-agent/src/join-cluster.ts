import { join } from 'node:path';
import { obtainBusIdentity, type ServerAccess } from '#client';
import { kubeletClientRequest } from '#pki';
import { hostAddresses, type ProcessContext, type ProcessIdentity, SettingsError, users } from '#process';
import { type NodeAgentConfig } from './config';
import { ensureNodeIdentity, type NodeIdentity } from './identity/node-identity';
import { readRememberedGateways, rememberGateways } from './identity/remembered-gateways';
import { machineName, type settings } from './settings';

type Process = ProcessContext<typeof settings>;
type Server = Omit<NonNullable<NodeAgentConfig['server']>, 'host' | 'port'>;

/** The process's identity, and what its servers need. */
export interface JoinedCluster {
  /** Absent if the bus does not authenticate clients. */
  readonly identity?: ProcessIdentity;
  readonly server: Server;
  /** Absent if the node cannot follow a rotation of the CA: its cluster has no servers, or its keys are configured. */
  readonly followCa?: NodeIdentity['followCa'];
  /** Absent if the bus does not authenticate clients. */
  readonly clientCertificate?: NodeAgentConfig['clientCertificate'];
  /** Whether the cluster is one of `nestor server`. */
  readonly isOfServers?: boolean;
  readonly gateways?: NodeAgentConfig['gateways'];
}

/** Gateways may do everything. */
const allowedClients = [kubeletClientRequest().commonName];

/**
 * With API_SERVERS the process is one node: it uses the certificate of that node, or requests one with its bootstrap
 * token, renews it, and authenticates to gateways and NATS with it. Without API_SERVERS the serving certificate must be
 * configured, and NATS must listen on loopback.
 */
export async function joinCluster(process: Process): Promise<JoinedCluster> {
  const { settings, clock, random, logger, signal } = process;
  const { API_SERVERS: configured } = settings;
  const serving = process.keyPair('SERVING_CERT_FILE', 'SERVING_KEY_FILE');
  if (configured === undefined) {
    const clientCaPem = settings.CLIENT_CA_FILE ?? settings.TLS_CA_FILE;
    if (serving === undefined || clientCaPem === undefined) {
      throw new SettingsError([
        'Without API_SERVERS, SERVING_CERT_FILE, SERVING_KEY_FILE and CLIENT_CA_FILE must be set.',
      ]);
    }
    return { server: { ...serving, clientCaPem, allowedClients } };
  }
  if (settings.NODES !== 1)
    throw new SettingsError(['NODES must be 1 where API_SERVERS is set: a node has one identity.']);
  const nodeName = settings.NODE_NAME ?? machineName();
  const token = settings.BOOTSTRAP_TOKEN_FILE?.trim();
  const { TLS_CERT_FILE: nodeCertificate, TLS_KEY_FILE: nodeKey } = settings;
  const given =
    nodeCertificate === undefined || nodeKey === undefined
      ? undefined
      : { certificatePem: nodeCertificate, keyPem: nodeKey };
  const directory = join(settings.DATA_DIR, 'identity');
  let reported: { readonly gateways: readonly string[] } = { gateways: await readRememberedGateways(directory) };
  const gateways = (): string[] => [...new Set([...configured, ...reported.gateways])];
  const node = await ensureNodeIdentity({
    nodeName,
    directory,
    get servers() {
      return gateways();
    },
    clock,
    random,
    logger,
    signal,
    ...(given === undefined ? {} : { initial: given }),
    ...(token === undefined ? {} : { bootstrapToken: token }),
    ...(settings.TLS_CA_FILE === undefined ? {} : { caPem: settings.TLS_CA_FILE }),
    ...(settings.CA_HASH === undefined ? {} : { caHash: settings.CA_HASH }),
  });
  process.add({ name: 'node identity', stop: () => node.stop() });
  const user = users.node(nodeName);
  const bus = await obtainBusIdentity({
    servers: gateways(),
    tls: () => ({ caPem: node.caPem, ...node.current() }),
    user,
    userAgent: 'kubelet/v1.36.2',
    clock,
    random,
    logger,
    signal,
  });
  process.add({ name: 'bus identity', stop: () => Promise.resolve(bus.stop()) });
  reported = bus.servers;
  rememberGateways(directory, bus.servers, logger);
  const isOfServers = bus.servers.gateways.length > 0;
  const clientCaPem = settings.CLIENT_CA_FILE ?? node.caPem;
  const identity = {
    bus,
    servers: bus.servers,
    readsAs: user,
    tls: () => ({ caPem: node.caPem, ...node.current() }),
  };
  const clientCertificate = { current: () => node.current(), renewalErrors: () => node.renewalErrors };
  const accessTo = (server: string): ServerAccess => {
    const { certificatePem: cert, keyPem: key } = node.current();
    return { server, ca: node.caPem, cert, key };
  };
  const joined = {
    identity,
    clientCertificate,
    isOfServers,
    gateways: isOfServers ? () => gateways().map(accessTo) : undefined,
  };
  if (serving !== undefined) return { ...joined, server: { ...serving, clientCaPem, allowedClients } };
  const address = settings.NODE_IP ?? hostAddresses()[0] ?? '127.0.0.1';
  const renewed = await node.serving({ ipAddresses: [address] });
  return {
    ...(isOfServers && settings.CLIENT_CA_FILE === undefined ? { followCa: (bundle) => node.followCa(bundle) } : {}),
    ...joined,
    server: {
      ...renewed.current(),
      onRenewed: (listener) => {
        const notify = (): void =>
          listener({ ...renewed.current(), clientCaPem: settings.CLIENT_CA_FILE ?? node.caPem });
        const subscriptions = [renewed.onRenewed(notify), node.onCaChanged(notify)];
        // The first signed certificate may have arrived while the agent was starting.
        notify();
        return () => subscriptions.forEach((unsubscribe) => unsubscribe());
      },
      renewalErrors: () => renewed.renewalErrors,
      clientCaPem,
      allowedClients,
    },
  };
}
