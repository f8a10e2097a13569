import { once } from 'node:events';
import { type IncomingMessage } from 'node:http';
import https from 'node:https';
import { text } from 'node:stream/consumers';
import { allResources, apiGroupDocument, apiResourceListDocument, type EndpointSlice, resources } from '#api';
import { createInProcessBus } from '#bus';
import { type ObjectClient } from '#client';
import { genericServerResponse } from '#machinery';
import { createCa, issueCertificate, type KeyPair, KeyPairHolder } from '#pki';
import { type RunningComponent } from '#telemetry';
import { FakeCluster } from '#testing';
import { type UsageReport, usageSubject } from '#bus/usage';
import { type AutoscalerConfig, createAutoscaler } from '../../index';
import { metricsService } from '../metrics-service';

export interface TestKeys {
  readonly ca: KeyPair;
  readonly serving: KeyPair;
  /** CA of the gateways' certificates. */
  readonly frontProxy: KeyPair;
  readonly gateway: KeyPair;
}

export async function createTestKeys(): Promise<TestKeys> {
  const now = Date.now();
  const [ca, frontProxy] = await Promise.all([createCa('kubernetes', now), createCa('proxy', now)]);
  const dnsNames = ['nestor-metrics.kube-system.svc'];
  return {
    ca,
    frontProxy,
    serving: await issueCertificate(ca, { commonName: 'nestor', dnsNames, usages: ['server'] }, now),
    gateway: await issueCertificate(frontProxy, { commonName: 'front-proxy-client', usages: ['client'] }, now),
  };
}

interface HttpResponse {
  readonly status: number | undefined;
  /** Parsed, if it is JSON. */
  readonly body: unknown;
}

/** The discovery documents of a gateway without custom resources. */
function discover(path: string): Promise<object> {
  const [, root, group = '', version] = path.split('/');
  const document =
    root === 'api'
      ? apiResourceListDocument(allResources, '', group)
      : version === undefined
        ? apiGroupDocument(allResources, group)
        : apiResourceListDocument(allResources, group, version);
  return document === undefined ? Promise.reject(genericServerResponse(404)) : Promise.resolve(document);
}

/** The application with its HTTPS server, in a cluster in memory. */
export class TestServer {
  readonly cluster = new FakeCluster();
  readonly bus = createInProcessBus({ clock: this.cluster.clock, random: () => 0 });
  private running: RunningComponent | undefined;

  constructor(
    private readonly keys: TestKeys,
    proxyNames: readonly string[] = ['front-proxy-client'],
    private readonly config: Pick<AutoscalerConfig, 'prometheus'> = {},
  ) {
    const metadata = { namespace: 'kube-system', name: 'extension-apiserver-authentication' };
    const data = {
      'requestheader-client-ca-file': keys.frontProxy.certificatePem,
      'requestheader-allowed-names': JSON.stringify(proxyNames),
    };
    this.cluster.add({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data } as object);
  }

  async start(): Promise<void> {
    const { cluster, bus, keys } = this;
    const server = {
      service: metricsService,
      host: '127.0.0.1',
      port: 0,
      advertisedAddress: () => '192.0.2.1',
      replica: 'one',
      keyPair: new KeyPairHolder(keys.serving).pair,
      caPem: keys.ca.certificatePem,
      client: cluster.client,
    };
    const dependencies = cluster.dependencies();
    const client: ObjectClient = { ...dependencies.client, raw: ({ path }) => discover(path) as never };
    this.running = await createAutoscaler({ bus, server, ...this.config }, { ...dependencies, client });
  }

  async stop(): Promise<void> {
    await this.running?.stop();
  }

  /** Sends the report of a node agent. */
  async report(report: UsageReport): Promise<void> {
    this.bus.publish(usageSubject(report.node), report);
    await this.bus.flush();
    await this.cluster.clock.advance(0);
  }

  /** Waits for the start of the server, which happens in the background. */
  async endpoint(): Promise<EndpointSlice> {
    for (;;) {
      const slice = this.cluster.get(resources.endpointSlices, 'kube-system/nestor-metrics-one');
      if (slice !== undefined) return slice as EndpointSlice;
      await new Promise((resolve) => setImmediate(resolve));
    }
  }

  /** Sends a request. @param pair certificate of the client. Default: a gateway's certificate, null for none */
  async get(
    path: string,
    options: { pair?: KeyPair | null; method?: string; headers?: Record<string, string> } = {},
  ): Promise<HttpResponse> {
    const { pair = this.keys.gateway, method = 'GET', headers } = options;
    const request = https.request({
      method,
      host: '127.0.0.1',
      port: (await this.endpoint()).ports?.[0]?.port,
      path,
      headers: { 'x-remote-user': 'jane', ...headers },
      agent: false,
      ca: this.keys.ca.certificatePem,
      servername: 'nestor-metrics.kube-system.svc',
      ...(pair === null ? {} : { cert: pair.certificatePem, key: pair.keyPem }),
    });
    request.end();
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    const body = await text(response);
    const isJson = response.headers['content-type']?.startsWith('application/json') === true;
    return { status: response.statusCode, body: isJson ? (JSON.parse(body) as unknown) : body };
  }
}
