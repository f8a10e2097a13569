import { existsSync } from 'node:fs';
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import {
  type ClusterReport,
  ControlSocket,
  gatewayTls,
  lastingProcesses,
  lockDirectory,
  recordProcess,
  releaseServerMemory,
  sharedProcessName,
  unitRoot,
} from '#cluster';
import { UserError } from '#machinery';
import { damageFile } from '#store';
import { createLogger } from '#telemetry';
import { withInterruption } from '#terminal';
import { createHttpsApplication, listen } from './machine/api/https-application';
import { checkEncryptionKey } from './cluster/keys/encryption-key';
import { endSurvivor } from './machine/kill-components';
import { type EndReason, Lifetime } from './machine/lifetime';
import { type LocalServer, readLocalServer } from './machine/local-server';
import { findAddressProblem } from './machine/own-address';
import { isUnitStopping, restartInstalled } from './machine/restart';
import { installStagedStore } from './machine/store-files';
import { type TlsOptions } from './machine/supervisor-client';
import { addUnitExemptions } from './machine/unit-exemptions';
import { checkLineage } from './cluster/membership/lineage';
import { SupersededModule } from './cluster/membership/superseded.module';
import { OptionalServices } from './machine/processes/optional-services';
import { ServerSupervisor } from './machine/processes/supervisor';
import { ServerModule } from './server.module';

/** A supervisor in this process. */
export interface RunningServer {
  /** Resolves when it has stopped its processes and released the data directory. */
  readonly stopped: Promise<EndReason>;
  stop(reason?: EndReason): void;
}

/** Locks the data directory and starts its supervisor. Fails with a UserError. */
export async function startServer(dataDir: string): Promise<RunningServer> {
  const local = await readLocalServer(dataDir);
  const { directory, self, config } = local;
  const lock = await lockDirectory(directory);
  if (lock === undefined) throw new UserError(`the server in ${directory.root} is running already`);
  await prepareStart(local).catch(async (error: unknown) => {
    await lock.release();
    throw error;
  });
  const { isSuperseded } = self;
  const logger = createLogger('supervisor', { level: config.options.logLevel });
  if (isSuperseded) for (const name of lastingProcesses) await endSurvivor(directory, name, 'SIGKILL');
  await recordProcess(directory, 'supervisor').catch((err: unknown) => logger.warn({ err }, 'cannot record the pid'));
  if (unitRoot() === directory.root) await addUnitExemptions((message) => logger.warn(message));
  const readKeys = (): TlsOptions => {
    const { caPem: ca, certificatePem: cert, keyPem: key } = gatewayTls(directory, 'tls');
    return { ca, cert, key };
  };
  const root = (isSuperseded ? SupersededModule : ServerModule).forRoot(local, logger);
  const application = await createHttpsApplication(root, readKeys, logger);
  const lifetime = application.get(Lifetime);
  const services = isSuperseded ? undefined : application.get(OptionalServices);
  const stop = (reason: EndReason = 'stop'): void => lifetime.end(reason);
  const report = (): ClusterReport => ({
    pid: process.pid,
    phase: lifetime.signal.aborted ? 'stopping' : 'ready',
    activity: '',
    server: `https://${self.address}:${config.options.port}`,
    kubeconfig: directory.kubeconfig,
    runtime: self.runtime,
    nodes: 1,
    startedAt: Math.round(performance.timeOrigin),
    notes: [],
    ...services?.report(),
  });
  let control: ControlSocket | undefined;
  const close = async (): Promise<void> => {
    await application.close();
    await control?.close();
    await lock.release();
  };
  try {
    const actions = { stop, logs: () => services?.request('logs'), dashboard: () => services?.request('dashboard') };
    control = await ControlSocket.listen(directory.socket, report, actions);
    await listen(application, self.address);
    if (!isSuperseded) application.get(ServerSupervisor).start();
  } catch (error) {
    await close();
    throw error;
  }
  void releaseServerMemory(directory, lifetime.signal);
  return { stop, stopped: lifetime.ended.finally(close) };
}

async function prepareStart(local: LocalServer): Promise<void> {
  const { directory, self } = local;
  const problem = await findAddressProblem(self);
  if (problem !== undefined) throw new UserError(problem);
  // After a crash of the last supervisor, it may still hold the store and the ports.
  await endSurvivor(directory, sharedProcessName, 'SIGKILL');
  await checkEncryptionKey(local);
  await installStagedStore(directory);
  // Without the folder, other modules would take this for the first start.
  if (self.hasStore) await mkdir(directory.store, { recursive: true, mode: 0o700 });
  // Each start gives the store another attempt.
  await rm(damageFile(directory.store), { force: true });
  // Before its first start a server has no certificate with which it could ask.
  if (existsSync(join(directory.serverPki, 'admin', 'kubeconfig'))) await checkLineage(local);
}

/** Resolves when the server has stopped for good, at the latest after `interrupted` aborts. */
export async function serveUntilStopped(server: RunningServer, root: string, interrupted: AbortSignal): Promise<void> {
  const isFromTerminal = () => ['SIGINT', 'SIGHUP'].includes((interrupted.reason as { signal: string }).signal);
  const end = async () => server.stop(isFromTerminal() || (await isUnitStopping(root)) ? 'stop' : 'exit');
  if (interrupted.aborted) await end();
  interrupted.addEventListener('abort', () => void end(), { once: true });
  if ((await server.stopped) === 'stop' || interrupted.aborted) return;
  const stopSignal = () => (isFromTerminal() ? 'SIGINT' : 'SIGTERM');
  await restartInstalled(['server', 'run', '--data-dir', root], interrupted, stopSignal);
}

/** `nestor server run`. */
export function runServer({ dataDir }: { readonly dataDir: string }): Promise<void> {
  return withInterruption(async (signal) => serveUntilStopped(await startServer(dataDir), dataDir, signal));
}
