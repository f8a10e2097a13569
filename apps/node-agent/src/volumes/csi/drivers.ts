import { type FSWatcher, watch } from 'node:fs';
import fs from 'node:fs/promises';
import path from 'node:path';
import { Inject, Injectable, type OnApplicationBootstrap, type OnModuleDestroy } from '@nestjs/common';
import { type Node } from '#api';
import { type ObjectClient } from '#client';
import { type Clock, type DeepReadonly, errorMessage, Semaphore, type Timer } from '#machinery';
import { ignoreCodes, ignoreMissing, isWithin } from '#host';
import { type SocketClient } from '#protocols/csi';
import { type Logger } from '#telemetry';
import { type NodeConfig } from '../../config';
import { CLIENT, CLOCK, CONFIG, LOGGER } from '../../tokens';
import { redirectKubeletPath } from '../kubelet-paths';
import { publishDriver, withdrawDriver } from './csi-node';

interface Registration {
  /** Changes when a restarted driver creates its socket again. */
  readonly identity: string;
  /** Undefined until the driver is registered. */
  driver?: Driver;
}

interface Driver {
  readonly name: string;
  readonly client: SocketClient;
  /** Whether the driver's pod sees the node's directory at the kubelet's path, as the path of its socket suggests. */
  readonly usesKubeletPaths: boolean;
}

const firstRetryMs = 1_000;
const maxRetryMs = 120_000;

/** The CSI drivers that have registered with this node, in the way of the kubelet's plugin registration. */
@Injectable()
export class CsiDrivers implements OnApplicationBootstrap, OnModuleDestroy {
  /** By path of the socket. */
  private readonly registrations = new Map<string, Registration>();
  private readonly clients = new Set<SocketClient>();
  /** Changes of the Node and its CSINode. */
  private readonly writes = new Semaphore(1);
  private readonly running = new Set<Promise<void>>();
  private watcher?: FSWatcher;
  private timer?: Timer;
  private failures = 0;
  private nodeUid?: string;
  private scanning: Promise<unknown> = Promise.resolve();
  private isStopped = false;

  constructor(
    @Inject(CONFIG) private readonly config: NodeConfig,
    @Inject(CLIENT) private readonly client: ObjectClient,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  /** Does not wait: pods with volumes of a driver wait until it has registered. */
  onApplicationBootstrap(): void {
    if (this.config.usesHostFilesystem) void this.start();
  }

  /**
   * Resolves after the attempt to register the drivers whose sockets exist already, which can take minutes if a driver hangs. New ones are found as soon
   * as they appear. Never rejects.
   */
  async start(): Promise<void> {
    const onError = (error: unknown): void => this.logger.warn({ err: error }, 'new CSI drivers will not be noticed');
    try {
      // Manifests of drivers mount both, and some expect that they exist.
      for (const name of ['plugins', 'plugins_registry'])
        await fs.mkdir(path.join(this.config.directory, name), { recursive: true, mode: 0o750 });
      if (this.isStopped) return;
      this.watcher = watch(this.registry, { persistent: false }, () => void this.look());
      this.watcher.on('error', onError);
    } catch (error) {
      return onError(error);
    }
    await this.look();
  }

  /** @throws if no such driver has registered */
  get(name: string): SocketClient {
    return this.find(name).client;
  }

  /** Returns a function that converts a path in the node's directory to the path at which the driver sees it. */
  async pathsFor(name: string): Promise<(file: string) => string> {
    const { directory, kubeletDirectory } = this.config;
    // An administrator may have made the kubelet's directory a link to the node's directory.
    const linked = await fs.realpath(kubeletDirectory).catch(ignoreCodes('ENOENT', 'EACCES'));
    if (!this.find(name).usesKubeletPaths && linked !== (await fs.realpath(directory))) return (file) => file;
    return (file) => path.join(kubeletDirectory, path.relative(directory, file));
  }

  private find(name: string): Driver {
    // After an update, the socket of the former version may still be there.
    const [latest] = [...this.registrations.values()]
      .flatMap(({ driver }) => (driver?.name === name ? [driver] : []))
      .reverse();
    if (latest === undefined) throw new Error(`driver name ${name} not found in the list of registered CSI drivers`);
    return latest;
  }

  /** To be called with each version of the Node. One that was created anew does not have the drivers yet. */
  follow({ metadata }: DeepReadonly<Node>): void {
    const isAnother = this.nodeUid !== undefined && this.nodeUid !== metadata?.uid;
    this.nodeUid = metadata?.uid;
    if (!isAnother || !this.config.usesHostFilesystem) return;
    for (const socket of [...this.registrations.keys()]) this.forget(socket);
    void this.look();
  }

  async onModuleDestroy(): Promise<void> {
    this.isStopped = true;
    this.watcher?.close();
    this.timer?.cancel();
    for (const client of this.clients) client.close();
    await this.scanning;
    await Promise.all(this.running);
  }

  /** Drivers put the sockets with which they register here. */
  private get registry(): string {
    return path.join(this.config.directory, 'plugins_registry');
  }

  private close(client: SocketClient): void {
    this.clients.delete(client);
    client.close();
  }

  private forget(socket: string): void {
    const driver = this.registrations.get(socket)?.driver;
    this.registrations.delete(socket);
    if (driver !== undefined) this.close(driver.client);
  }

  /** Resolves when all drivers that were found have responded. A driver that does not respond delays no other. */
  private async look(): Promise<void> {
    const scan = this.scanning.then(() => this.scan());
    this.scanning = scan.catch((error: unknown) => this.retry(error));
    await this.scanning;
    await Promise.all(this.running);
  }

  private async scan(): Promise<void> {
    if (this.isStopped) return;
    const sockets = await findSockets(this.registry);
    for (const [socket, { identity, driver }] of this.registrations) {
      if (sockets.get(socket) === identity) continue;
      const others = [...this.registrations].filter(([other]) => other !== socket);
      const isGone = !sockets.has(socket) && !others.some(([, other]) => other.driver?.name === driver?.name);
      if (driver !== undefined && isGone) await this.withdraw(driver.name);
      this.forget(socket);
    }
    for (const [socket, identity] of sockets) {
      if (this.registrations.has(socket)) continue;
      const registration: Registration = { identity };
      this.registrations.set(socket, registration);
      const work = this.complete(socket, registration).finally(() => this.running.delete(work));
      this.running.add(work);
    }
  }

  private async complete(socket: string, registration: Registration): Promise<void> {
    const isCurrent = (): boolean => this.registrations.get(socket) === registration;
    try {
      const driver = await this.register(socket);
      // The socket was replaced in the meantime.
      if (!isCurrent()) return this.close(driver.client);
      registration.driver = driver;
      this.failures = 0;
    } catch (error) {
      if (!isCurrent()) return;
      this.registrations.delete(socket);
      this.retry(error);
    }
  }

  private withdraw(name: string): Promise<void> {
    return this.writes.run(() => withdrawDriver(this.client, this.config.nodeName, name));
  }

  private retry(error: unknown): void {
    if (this.isStopped) return;
    this.logger.warn({ err: error }, 'a CSI driver could not be registered');
    this.timer?.cancel();
    const delayMs = Math.min(maxRetryMs, firstRetryMs * 2 ** this.failures++);
    this.timer = this.clock.setTimer(delayMs, () => void this.look());
  }

  private async register(socket: string): Promise<Driver> {
    // Loaded only on nodes with drivers.
    const { connectSocket, nodeService, registrationService } = await import('#protocols/csi');
    if (this.isStopped) throw new Error('the agent stops');
    const connect = (to: string): SocketClient => {
      const connection = connectSocket(to);
      this.clients.add(connection);
      return connection;
    };
    const registrar = connect(socket);
    try {
      const info = await registrar.call(registrationService.getInfo, {});
      const { type, name, endpoint, supportedVersions } = info;
      const driver = connect(endpoint === '' ? socket : (redirectKubeletPath(this.config, endpoint) ?? endpoint));
      try {
        if (type !== 'CSIPlugin') throw new Error(`plugins of type ${type} are not supported`);
        if (!supportedVersions.some((version) => /^v?1\./.test(version)))
          throw new Error(`none of the versions ${supportedVersions.join(', ')} of CSI is supported`);
        const { nodeId, maxVolumesPerNode, accessibleTopology } = await driver.call(nodeService.nodeGetInfo, {});
        const topology = accessibleTopology?.segments ?? {};
        const driverInfo = { name, nodeId, maxVolumes: Number(maxVolumesPerNode), topology };
        await this.writes.run(() => publishDriver(this.client, this.config.nodeName, driverInfo));
      } catch (error) {
        this.close(driver);
        const cause = errorMessage(error);
        // The usual registrar exits instead of responding.
        await registrar
          .call(registrationService.notifyRegistrationStatus, { pluginRegistered: false, error: cause })
          .catch(() => undefined);
        throw error;
      }
      await registrar.call(registrationService.notifyRegistrationStatus, { pluginRegistered: true, error: '' });
      return { name, client: driver, usesKubeletPaths: isWithin(endpoint, this.config.kubeletDirectory) };
    } finally {
      this.close(registrar);
    }
  }
}

async function findSockets(directory: string): Promise<ReadonlyMap<string, string>> {
  const sockets = new Map<string, string>();
  for (const entry of await fs.readdir(directory, { withFileTypes: true })) {
    if (!entry.isSocket()) continue;
    const socket = path.join(directory, entry.name);
    // The driver has just removed it.
    const stat = await fs.stat(socket).catch(ignoreMissing);
    if (stat !== undefined) sockets.set(socket, `${stat.ino} ${stat.ctimeMs}`);
  }
  return sockets;
}
