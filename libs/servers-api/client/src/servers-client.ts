import { type IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { json, text } from 'node:stream/consumers';
import { type ClusterAccess, streamOptionsOf } from '#client';
import { messageOfResponse } from '#client/streams';
import { streamLines } from '#host';
import { errorMessage, scaleTimeout, terminalText, UserError } from '#machinery';
import { type Action, actionOptions, type Progress, serversApi } from '#servers-api';

type Output = Record<'say' | 'warn', (text: string) => void>;

const SILENCE_MS = scaleTimeout(60_000);

/** Calls the servers' API with the credentials of a kubeconfig. All methods fail with a UserError. */
export class ServersClient {
  constructor(private readonly access: ClusterAccess) {}

  /** A user who may not list the backups or volumes of the whole cluster gets those of `namespace`, by default the context's. */
  async list<List>(resource: 'servers' | 'backups' | 'volumes', namespace = this.access.namespace): Promise<List> {
    let response = await this.send('', [resource]);
    if (response.statusCode === 403 && resource !== 'servers') {
      response.resume();
      response = await this.send(namespace ?? 'default', [resource]);
    }
    return json(await this.unlessRefused(response)) as Promise<List>;
  }

  /** Prints the progress, and resolves with its last message. `options` may be all flags of a command: only the action's are sent. */
  async act({ say, warn }: Output, { type, namespace, name, options }: Action): Promise<Progress> {
    const [resource = '', subresource] = type.split('/');
    const body = JSON.stringify(options, [...actionOptions[type]]);
    const path = subresource === undefined ? [resource] : [resource, name, subresource];
    const response = await this.unlessRefused(await this.send(namespace, path, body));
    let last: Progress = {};
    let reason = 'the server has closed it';
    try {
      for await (const line of streamLines(response)) {
        last = JSON.parse(line) as Progress;
        if (last.text !== undefined) say(terminalLines(last.text));
        if (last.warning !== undefined) warn(terminalLines(last.warning));
      }
    } catch (error) {
      reason = errorMessage(error);
    }
    if (last.done) return last;
    const lost = `the connection to ${this.access.server} was lost (${reason}). Unless its server has failed, the action goes on, and kubectl events -n ${namespace || 'kube-system'} will show its result`;
    throw new UserError(terminalLines(last.error ?? lost));
  }

  private async send(namespace: string, path: readonly string[], body?: string): Promise<IncomingMessage> {
    const { server } = this.access;
    const parts = [serversApi.group, serversApi.version, ...(namespace ? ['namespaces', namespace] : []), ...path];
    const sent = request(`${server.replace(/\/$/, '')}/apis/${parts.map(encodeURIComponent).join('/')}`, {
      ...(await streamOptionsOf(this.access)),
      method: body === undefined ? 'GET' : 'POST',
      timeout: SILENCE_MS,
    });
    sent.setHeader('user-agent', 'nestor');
    sent.once('timeout', () => sent.destroy(new Error(`timed out after ${SILENCE_MS / 1000} s`)));
    return new Promise((resolve, reject) => {
      const advice = 'sudo nestor status on a server works without it';
      sent.on('error', ({ message }) =>
        reject(new UserError(`cannot reach the API at ${server}: ${message}; ${advice}`)),
      );
      sent.once('response', resolve).end(body);
    });
  }

  private async unlessRefused(response: IncomingMessage): Promise<IncomingMessage> {
    if (response.statusCode === 200) return response;
    const message = terminalLines(messageOfResponse(await text(response)));
    if (response.statusCode !== 404) throw new UserError(message);
    throw new UserError(
      `${this.access.server} is not a cluster of nestor server, or has an older version; run this command on one of its machines`,
    );
  }
}

function terminalLines(lines: string): string {
  return lines.split('\n').map(terminalText).join('\n');
}
