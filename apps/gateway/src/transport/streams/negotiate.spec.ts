import { type IncomingMessage } from 'node:http';
import { handshakeHeaders } from './negotiate';

it("passes none of a client's credentials to a kubelet", () => {
  const headers = {
    upgrade: 'websocket',
    authorization: 'Bearer secret',
    'sec-websocket-protocol': 'base64url.bearer.authorization.k8s.io.c2VjcmV0, v5.channel.k8s.io, v4.channel.k8s.io',
  };
  expect(handshakeHeaders({ headers } as IncomingMessage)).toEqual({
    upgrade: 'websocket',
    'sec-websocket-protocol': 'v5.channel.k8s.io, v4.channel.k8s.io',
  });
});
