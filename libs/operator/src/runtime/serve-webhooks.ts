import { type ObjectClient } from '#client';
import { backoffMs, delay, errorMessage } from '#machinery';
import { type BaseDependencies } from '#telemetry';
import { type ClientConfigOf } from '../manifests/api-extensions';
import { type OperatorDefinition, webhookName } from '../operator-definition';
import { injectCa } from '../webhooks/ca-injection';
import { renewCertificates, sharedCertificates } from '../webhooks/certificates';
import { type WebhookServer } from '../webhooks/webhook-server';

export interface CertificateSyncOptions extends BaseDependencies {
  readonly operator: OperatorDefinition;
  readonly server: WebhookServer;
  readonly namespace: string;
  readonly client: ObjectClient;
}

/** How soon a replica follows a replaced Secret, and repairs a CA bundle that a deployment tool has removed. */
const syncMs = 10_000;
const retryDelays = { firstMs: 200, maxMs: syncMs };

export const loopback = '127.0.0.1';

/** Gives a server on the loopback address a certificate of its own. */
export async function certifyLocally(server: WebhookServer): Promise<ClientConfigOf> {
  // The API server checks it by its own clock, which an injected one may be far from.
  const { ca, serving } = await renewCertificates({}, { ipAddresses: [loopback] }, Date.now());
  server.use(serving);
  return (path) => ({ url: `https://${loopback}:${server.port}${path}`, caBundle: btoa(ca.certificatePem) });
}

/** Keeps the server, the Secret and the CA bundles in agreement. Every replica runs it, until its clock is closed. */
export class CertificateSync {
  /** Why the API cannot call this replica's webhooks yet. A later failure is only logged: the certificate stays valid. */
  problem: string | undefined = 'the webhooks have no certificate yet';
  private served: string | undefined;

  constructor(private readonly options: CertificateSyncOptions) {}

  /** Never settles. */
  async run(): Promise<void> {
    const { clock, random, logger } = this.options;
    for (let failures = 0; ;) {
      try {
        await this.sync();
        this.problem = undefined;
        failures = 0;
      } catch (error) {
        const problem = `cannot set up the certificates of the webhooks: ${errorMessage(error)}`;
        this.problem &&= problem;
        if (failures++ % 10 === 0) logger.warn(problem);
      }
      await delay(clock, failures === 0 ? syncMs : backoffMs(failures - 1, retryDelays, random));
    }
  }

  private async sync(): Promise<void> {
    const { operator, server, namespace, client, clock } = this.options;
    const name = webhookName(operator);
    const dnsNames = [`${name}.${namespace}.svc`];
    const { ca, serving } = await sharedCertificates(client, { namespace, name }, { dnsNames }, clock.now());
    if (serving.certificatePem !== this.served) server.use(serving);
    this.served = serving.certificatePem;
    await injectCa(client, operator, btoa(ca.certificatePem));
  }
}
