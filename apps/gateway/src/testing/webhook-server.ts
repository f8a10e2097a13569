import { once } from 'node:events';
import https from 'node:https';
import { type AddressInfo } from 'node:net';
import { createCa, issueCertificate } from '#pki';

export interface WebhookServerFixture {
  readonly port: number;
  readonly url: string;
  readonly caBundle: string;
  stop(): Promise<void>;
}

/**
 * Starts a webhook server for `127.0.0.1` and the Service `default/hooks`.
 * @param respond returns the response to a review: an object, or text that is sent as it is
 */
export async function startWebhookServer(
  respond: (path: string, review: unknown) => Promise<object> | object | string,
): Promise<WebhookServerFixture> {
  const now = Date.now();
  const ca = await createCa('webhooks', now);
  const names = { ipAddresses: ['127.0.0.1'], dnsNames: ['hooks.default.svc'] };
  const request = { commonName: 'webhook', ...names, usages: ['server'] } as const;
  const { certificatePem: cert, keyPem: key } = await issueCertificate(ca, request, now);
  const server = https.createServer({ cert, key }, (incoming, response) => {
    void (async () => {
      let body = '';
      for await (const chunk of incoming) body += String(chunk);
      const result = await respond(incoming.url?.split('?')[0] ?? '', JSON.parse(body));
      response.end(typeof result === 'string' ? result : JSON.stringify(result));
    })();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  return {
    port,
    url: `https://127.0.0.1:${port}`,
    caBundle: Buffer.from(ca.certificatePem).toString('base64'),
    async stop() {
      server.close();
      server.closeAllConnections();
      await once(server, 'close');
    },
  };
}
