// Every place at which the simulation replaces or observes a part of the product.
import { createRequire } from 'node:module';
import net from 'node:net';
import { resolve } from 'node:path';
import { nuid } from 'nats';
import { type Bus, type Message, type Payload } from '#bus';
import { type RawCall } from '#client';
import { type Informer } from '#controller';
import { getOrCreate, type KubernetesObject } from '#machinery';
import { users } from '#process';
import { type DiskStore } from '#store';
import { addHandleGauges, Registry } from '#telemetry';
import * as busAdapter from '../../../../apps/gateway/src/transport/bus/bus-adapter';
import * as busRequest from '../../../../apps/gateway/src/transport/bus/bus-request';
import * as nodeIdentity from '../../../../apps/node-agent/src/identity/node-identity';
import * as rememberedGateways from '../../../../apps/node-agent/src/identity/remembered-gateways';
import * as http2 from '../../../../apps/store/src/http2/connection';
import * as sharedPort from '../../../../apps/store/src/shared-port';
import * as natsAuthenticator from '../../../../libs/bus/src/nats-authenticator';
import * as natsBus from '../../../../libs/bus/src/nats-bus';
import * as httpClient from '../../../../libs/client/src/http-client';
import { busCredentialsPath } from '../../../../libs/bus/src/subscribers';
import * as busInformer from '../../../../libs/controller/src/bus-informer';
import * as jsonText from '../../../../libs/machinery/src/json-text';
import * as busKeys from '../../../../libs/pki/src/bus-operator';
import * as hostMutex from '../../../../libs/process/src/host-mutex';
import * as version from '../../../../libs/process/src/version';
import * as fakeRuntime from '../../../../libs/runtime/src/fake/fake-runtime';
import * as extensionServer from '../../../../libs/serving/extension-server/src/server-config';
import * as storeConnect from '../../../../libs/store/connect';
import * as grpcChannel from '../../../../libs/store/remote/channel';
import * as storeOpen from '../../../../libs/store/src/open-store';
import { runningProcess } from '../world/kernel';
import { loadForEachProcess, replace } from '../world/modules';
import { type Network } from '../world/network';
import { divert } from '../world/node-api';
import { GrpcClient, GrpcServerConnection } from './grpc';
import { Host } from './host';
import { connectApi, serveApi } from './https';
import { NatsSocket } from './nats';
import { SimulatedPeerTransport } from './peers';

/** Called in the process that is observed. */
export interface Observer {
  storeOpened(store: DiskStore): void;
  informerStarted(informer: Informer<KubernetesObject>, fieldSelector: string, isPartial: boolean): void;
  informerStopped(informer: Informer<KubernetesObject>): void;
  requestServed(request: Message, reply: Payload): void;
}

let run: { network: Network; observer: Observer; members: Map<bigint, SimulatedPeerTransport> };
let lastId = 0;

/** Connects the stand-ins to a new run. Call it in the run's first event. */
export function attachStandIns(network: Network, observer: Observer): void {
  run = { network, observer, members: new Map() };
  nuid.reset();
}

/** Call it once. */
export function installStandIns(): void {
  separateProcesses();
  installStore();
  installBus();
  installApi();
  installNode();
}

function separateProcesses(): void {
  loadForEachProcess('apps/gateway/src/core/pacing.ts');
  loadForEachProcess('apps/gateway/src/core/request/request-batch.ts');
  loadForEachProcess('apps/node-agent/src/node-agent.module.ts');
  replace(hostMutex, 'holdHostMutex', () => async () => ({ release: () => Promise.resolve() }));
  // Simulated machines have no installation.
  replace(version, 'readVersion', () => () => '0.0.0');
  // Nest's generator keeps random digits from one run for the next.
  divert(createRequire(require.resolve('@nestjs/core'))('uid') as object, 'uid', () => `id-${lastId++}`);
  // The first call begins to measure the real process.
  addHandleGauges(new Registry());
}

function installStore(): void {
  replace(storeOpen, 'openStore', (openStore) => async (options) => {
    // A killed store never releases the name of its directory.
    const directory = resolve(`/disk-${lastId++}`);
    const { kernel, machine, name } = runningProcess();
    const files = (machine as Host).mountDisk(directory);
    const store = await openStore({ ...options, directory, files }).catch((error: Error) => {
      if (!options.cluster?.signal?.aborted) kernel.fail('no-crash', `${name} cannot open its data: ${error.stack}`);
      throw error;
    });
    run.observer.storeOpened(store);
    return store;
  });
  replace(storeConnect, 'createPeerTransport', () => async () => new SimulatedPeerTransport(run.network, run.members));
  replace(grpcChannel, 'openClient', () => (endpoint, _tls, keepAliveMs) => {
    return new GrpcClient(run.network, new URL(endpoint).host, keepAliveMs) as never;
  });
  replace(http2, 'Http2Connection', () => GrpcServerConnection as never);
  replace(sharedPort, 'SharedPort', () => StorePort as never);
}

class StorePort implements Pick<sharedPort.SharedPort, 'listen' | 'close' | 'destroy'> {
  close = (): void => undefined;

  constructor(private readonly options: sharedPort.SharedPortOptions) {}

  async listen(_host: string, port: number): Promise<number> {
    this.close = run.network.listen(port, (wire) => this.options.onHttp2(wire as never));
    return port;
  }

  async destroy(): Promise<void> {}
}

function installBus(): void {
  divert(net, 'createConnection', (_, { host, port }: net.TcpNetConnectOpts) => {
    return new NatsSocket(run.network.connect(`${host}:${port}`));
  });
  replace(natsBus, 'createNatsBus', (createNatsBus) => (options) => createNatsBus({ ...options, tls: undefined }));
  replace(busKeys, 'createBusKey', () => async () => ({ publicKey: 'U', seed: 'SU' }));
  replace(busKeys, 'issueBusToken', () => async (_seed, request) => JSON.stringify(request.permissions));
  replace(natsAuthenticator, 'authenticator', () => (credentials) => () => ({ jwt: credentials().token }));
  // Dozens of subscribers decode each event. The result is frozen, so they can share it.
  const decoded = new Map<string, unknown>();
  replace(jsonText, 'decodeFrozenJson', (decode) => (text, options) => {
    if (options?.prepare !== undefined) return decode(text, options);
    if (decoded.size > 200) decoded.clear();
    return getOrCreate(decoded, text, () => decode(text, options)) as never;
  });
  replace(busInformer, 'BusInformer', (BusInformer) => {
    return class<T extends KubernetesObject> extends BusInformer<T> {
      constructor(...args: ConstructorParameters<typeof BusInformer<T>>) {
        super(...args);
        run.observer.informerStarted(this, args[1], this.isPartial);
      }

      override stop(): Promise<void> {
        run.observer.informerStopped(this);
        return super.stop();
      }
    };
  });
}

const refusal = {
  status: 500,
  body: { kind: 'Status', apiVersion: 'v1', status: 'Failure', reason: 'InternalError', code: 500, message: 'refused' },
};

/** As with a failing admission webhook. Leaders keep their Leases, so no election hides a missing retry. */
function isRefused({ method, path }: RawCall): boolean {
  return method !== 'GET' && /\/namespaces\/(default|team)\//.test(path) && run.network.loses('API write');
}

function installApi(): void {
  replace(busAdapter, 'serveBus', (serveBus) => (bus, options) => {
    const serve: Bus['serve'] = (subject, queue, handle) => {
      const observed: typeof handle = async (request) => {
        const reply = isRefused(request.payload as RawCall) ? refusal : await handle(request);
        run.observer.requestServed(request, reply);
        return reply;
      };
      const stopApi = serveApi(run.network, observed);
      const subscription = bus.serve(subject, queue, observed);
      return {
        close() {
          stopApi();
          subscription.close();
        },
      };
    };
    return serveBus(Object.assign(Object.create(bus) as Bus, { serve }), options);
  });
  // This route reads the bytes of the body, which only a request over HTTPS has.
  replace(busRequest, 'readBusRequest', (readBusRequest) => (payload, user) => {
    const request = readBusRequest(payload, user);
    if (request.method !== 'POST' || request.path !== busCredentialsPath) return request;
    const bytes = Buffer.from(JSON.stringify(request.body.value));
    return Object.assign(request, { body: { ...request.body, bytes: async () => bytes } });
  });
  // A certificate is the name of its user.
  replace(httpClient, 'createHttpClient', () => ({ server, cert, deadlineMs }) => {
    return connectApi(run.network, new URL(server).host, String(cert), deadlineMs);
  });
  replace(extensionServer, 'serverConfig', () => () => undefined);
}

function installNode(): void {
  replace(fakeRuntime, 'createFakeRuntime', (createFakeRuntime) => (options) => {
    const { machine } = runningProcess();
    return machine instanceof Host ? (machine.connectRuntime() as never) : createFakeRuntime(options);
  });
  replace(rememberedGateways, 'rememberGateways', () => () => undefined);
  replace(nodeIdentity, 'ensureNodeIdentity', () => async ({ nodeName }) => {
    const current = () => ({ certificatePem: users.node(nodeName), keyPem: 'key' });
    return { caPem: 'ca', current, renewalErrors: 0, stop: () => Promise.resolve() } as nodeIdentity.NodeIdentity;
  });
}
