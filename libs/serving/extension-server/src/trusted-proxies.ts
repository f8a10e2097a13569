import { Injectable } from '@nestjs/common';
import { type IncomingMessage } from 'node:http';
import { type TLSSocket } from 'node:tls';
import { type ConfigMap, resources } from '#api';
import { type ObjectClient } from '#client';
import { identityOf } from '#pki';

export interface RequestUser {
  readonly name: string;
  readonly uid?: string;
  readonly groups: readonly string[];
  readonly extra: Readonly<Record<string, readonly string[]>>;
}

const key = { namespace: 'kube-system', name: 'extension-apiserver-authentication' };
const extraPrefix = 'x-remote-extra-';

/**
 * The clients that may name the user of a request in `X-Remote-*` headers: the gateways. Which certificates these have is in the
 * ConfigMap `kube-system/extension-apiserver-authentication`.
 */
@Injectable()
export class TrustedProxies {
  private names: readonly string[] = [];
  private ca = '';
  /** Parsing a certificate takes longer than most requests. */
  private readonly clients = new WeakMap<TLSSocket, string | undefined>();

  /** Reads the ConfigMap, and returns the CA of the certificates, or '' if there is none. */
  async read(client: ObjectClient): Promise<string> {
    const { data = {} } = await client.get<ConfigMap>(resources.configMaps, key);
    this.names = namesIn(data['requestheader-allowed-names']);
    return (this.ca = data['requestheader-client-ca-file'] ?? '');
  }

  /**
   * The user of a request, which has been authenticated and authorized by a gateway. Undefined for requests of other clients.
   * The connection must have been verified with the CA that `read` returned.
   */
  userOf(request: IncomingMessage): RequestUser | undefined {
    const socket = request.socket as TLSSocket;
    if (this.ca === '' || !socket.authorized) return undefined;
    const client = this.clientOf(socket);
    if (client === undefined) return undefined;
    // As upstream, without names each certificate of the CA is accepted.
    if (this.names.length > 0 && !this.names.includes(client)) return undefined;
    const headers = request.headersDistinct;
    const name = textOf(headers['x-remote-user']?.[0] ?? '');
    if (name === '') return undefined;
    const uid = headers['x-remote-uid']?.[0];
    const extra = Object.entries(headers)
      .filter(([header]) => header.startsWith(extraPrefix))
      .map(([header, values = []]) => [unescapeKey(header.slice(extraPrefix.length)), values.map(textOf)] as const);
    return {
      name,
      groups: (headers['x-remote-group'] ?? []).map(textOf),
      extra: Object.fromEntries(extra),
      ...(uid === undefined ? {} : { uid: textOf(uid) }),
    };
  }

  /** The common name of a connection's client certificate. */
  private clientOf(socket: TLSSocket): string | undefined {
    if (!this.clients.has(socket)) {
      const certificate = socket.getPeerX509Certificate();
      this.clients.set(socket, certificate === undefined ? undefined : identityOf(certificate.raw).commonName);
    }
    return this.clients.get(socket);
  }
}

function namesIn(text = '[]'): readonly string[] {
  const names: unknown = JSON.parse(text);
  return Array.isArray(names) ? names.map(String) : [];
}

/** Node decodes header values as Latin-1, but they are UTF-8. */
function textOf(value: string): string {
  return Buffer.from(value, 'latin1').toString('utf8');
}

function unescapeKey(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    // Upstream keeps keys with invalid escapes as they are.
    return text;
  }
}
