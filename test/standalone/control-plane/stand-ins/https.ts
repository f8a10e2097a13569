import { apiSubject, type Message, type Payload } from '#bus';
import { type ClosableObjectClient } from '#client';
import { encodeJson, systemClock } from '#machinery';
import { type Reply, type Transport, TransportError } from '../../../../libs/client/src/transport';
import { createTransportClient } from '../../../../libs/client/src/transport-client';
import { type CallError, type Connection, type Network } from '../world/network';

export const API_PORT = 6443;

/** Stands in for a gateway's HTTPS server: passes requests to the handler that also serves the bus. @returns a function that stops it */
export function serveApi(network: Network, handle: (message: Message) => Promise<Payload>): () => void {
  return network.listen(API_PORT, (connection: Connection<string, string>) => {
    connection.onMessage = (text) =>
      void handle(JSON.parse(text) as Message).then((reply) => {
        if (!network.loses('API response')) connection.send(encodeJson(reply));
      });
  });
}

/** A client of the gateway at `host:port`, with the product's retries. */
export function connectApi(network: Network, address: string, user: string, timeoutMs = 10_000): ClosableObjectClient {
  const transport: Transport = {
    async call(call) {
      const request = encodeJson({ subject: apiSubject(user), payload: { ...call, userAgent: 'simulation' } });
      const text = await network.call<string, string>(address, request, timeoutMs).catch((error: CallError) => {
        throw new TransportError(error.message, error.isUnsent);
      });
      return JSON.parse(text) as Reply;
    },
    close: () => Promise.resolve(),
  };
  return createTransportClient(transport, { clock: systemClock, random: Math.random });
}
