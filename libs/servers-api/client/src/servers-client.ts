import { type IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { json, text } from 'node:stream/consumers';
import { type ClusterAccess, streamOptionsOf } from '#client';
import { messageOfResponse } from '#client/streams';
import { formatCommand } from '#diagnosis';
import { streamLines } from '#host';
import { errorMessage, scaleTimeout, serviceUnavailable, terminalText, UserError } from '#machinery';
import { type PlanDialog, type PlanFlags, runPlan, willAsk } from '#plans';
import { type Action, actionOptions, type Progress, serversApi } from '#servers-api';

type Output = Record<'say' | 'note', (text: string) => void>;

/** What a dry run has reported. */
type Preview = Pick<Progress, 'planDigest' | 'question' | 'risks'> & { readonly lines: readonly string[] };

/** The beginnings of the commands that work through this API. */
const remoteCommand =
  /\bnestor (status|server backup (list|restore)|volume (list|snapshots?|delete-snapshot|restore|rollback|promote|accept-loss|undelete))\b/g;
const SILENCE_MS = scaleTimeout(60_000);
/** These read their answer from standard input also without a terminal. */
const alwaysAsking: readonly Action['type'][] = ['volumes/rollback', 'volumes/promote', 'volumes/undelete'];
/** A server of version 0.3.0 refuses a dry run of these. */
const formerlyWithoutPlan: readonly Action['type'][] = ['volumes/delete-snapshot', 'volumes/accept-loss'];

/** The gateway has responded with an error. With the code 404, the cluster does not serve the servers' API. */
export class ServersRefusalError extends UserError {
  constructor(
    message: string,
    readonly code: number | undefined,
  ) {
    super(message);
  }
}

/** Calls the servers' API with the credentials of a kubeconfig. All methods fail with a UserError. */
export class ServersClient {
  /** @param selection the flags with which the user has selected the cluster. They are added to the commands that the server advises */
  constructor(
    private readonly access: ClusterAccess,
    private readonly selection: { readonly kubeconfig?: string; readonly context?: string } = {},
  ) {}

  /**
   * A user who may not list the backups or volumes of the whole cluster gets those of `namespace`, by default the context's.
   * @param note is told of that limit, so that the user does not take an empty list for the whole truth
   */
  async list<List>(
    resource: 'servers' | 'backups' | 'volumes',
    namespace = this.access.namespace ?? 'default',
    note?: (text: string) => void,
  ): Promise<List> {
    let response = await this.send('', [resource]);
    if (response.statusCode === 403 && resource !== 'servers') {
      response.resume();
      response = await this.unlessRefused(await this.send(namespace, [resource]));
      note?.(
        `Note: you may see only the ${resource} of the namespace ${namespace} since it was created or restored. An administrator sees all.`,
      );
    }
    return json(await this.unlessRefused(response)) as Promise<List>;
  }

  /** Runs an action as `runPlan` runs a command here. If there is a question, a dry run comes first, and the server applies only that plan. */
  async run(dialog: Output & PlanDialog, action: Action, flags: PlanFlags): Promise<void> {
    const options: readonly string[] = actionOptions[action.type];
    const asksScripts = alwaysAsking.includes(action.type);
    if (!options.includes('planDigest') || !willAsk(dialog, flags, { asksScripts })) {
      await this.act(dialog, action);
      return;
    }
    await runPlan(dialog, flags, {
      collect: () => this.preview(dialog, action),
      plan: ({ lines, planDigest, question, risks }) => ({
        kind: action.type,
        lines,
        // A person reads the risks in `lines`, and the question covers them. An answer in a pipe must not get as far as the digest.
        risks: dialog.isInteractive ? undefined : risks,
        // A server of version 0.3.0 sends no digest, and does not tell whether its plan needs a question.
        question: planDigest === undefined ? 'Apply this plan?' : question,
        asksScripts,
      }),
      apply: (_, { planDigest }) => this.act(dialog, { ...action, options: { ...action.options, planDigest } }),
      isCheckedByServer: true,
    });
  }

  /** Prints the progress, and resolves with its last message. `options` may be all flags of a command: only the action's are sent. */
  async act({ say, note }: Output, action: Action): Promise<Progress> {
    const last = await this.follow(action, await this.post(action), ({ text: line, warning }) => {
      if (line !== undefined) say(this.forReader(line));
      if (warning !== undefined) note(this.forReader(warning));
    });
    if (last.error !== undefined) throw new UserError(this.forReader(last.error));
    return last;
  }

  private async preview({ note }: Output, action: Action): Promise<Preview> {
    const response = await this.post({ ...action, options: { ...action.options, dryRun: true } });
    if (response.statusCode === 400 && formerlyWithoutPlan.includes(action.type)) {
      note(`Note: the server cannot show a plan: ${this.forReader(messageOfResponse(await text(response)))}`);
      return { lines: [`This runs ${action.type} for ${action.namespace}/${action.name}.`] };
    }
    const lines: string[] = [];
    let offer: Progress = {};
    const last = await this.follow(action, response, (progress) => {
      if (progress.warning !== undefined) note(this.forReader(progress.warning));
      // Only the note that this was a dry run follows the digest.
      if (progress.text !== undefined && offer.planDigest === undefined) lines.push(this.forReader(progress.text));
      if (progress.planDigest !== undefined) offer = progress;
    });
    if (last.error !== undefined && !last.isPartial) throw new UserError(this.forReader(last.error));
    if (last.error !== undefined) lines.push(this.forReader(last.error));
    const risks = offer.risks?.map((risk) => ({ ...risk, safeWay: risk.safeWay && this.forReader(risk.safeWay) }));
    return { lines, risks, planDigest: offer.planDigest, question: offer.question && terminalText(offer.question) };
  }

  private post({ type, namespace, name, options }: Action): Promise<IncomingMessage> {
    const [resource = '', subresource] = type.split('/');
    // For some actions, version 0.3.0 refuses even `dryRun: false`.
    const body = JSON.stringify({ ...options, dryRun: options.dryRun || undefined }, [...actionOptions[type]]);
    return this.send(namespace, subresource === undefined ? [resource] : [resource, name, subresource], body);
  }

  /** Resolves with the last message, which has `done` or `error`. */
  private async follow(
    { namespace }: Action,
    response: IncomingMessage,
    onProgress: (progress: Progress) => void,
  ): Promise<Progress> {
    await this.unlessRefused(response);
    let last: Progress = {};
    let reason = 'the server has closed it';
    try {
      for await (const line of streamLines(response)) {
        last = JSON.parse(line) as Progress;
        onProgress(last);
      }
    } catch (error) {
      reason = errorMessage(error);
    }
    if (last.done || last.error !== undefined) return last;
    const lost = `the connection to ${this.access.server} was lost (${reason}). Unless its server has failed, the action goes on, and kubectl events -n ${namespace || 'kube-system'} will show its result`;
    throw new UserError(this.forReader(lost));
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
    const giveUp = (): void => void sent.destroy(new Error(`timed out after ${SILENCE_MS / 1000} s`));
    // Node doubles a socket's timeout while a write is pending, as during a TLS handshake.
    const timer = setTimeout(giveUp, SILENCE_MS);
    for (const event of ['response', 'close']) sent.once(event, () => clearTimeout(timer));
    sent.once('timeout', giveUp);
    return new Promise((resolve, reject) => {
      const advice =
        'if the cluster has servers, nestor status --ssh <server>, or sudo nestor status there, works without it; ' +
        'if it runs in Docker Compose, start it with: docker compose up --detach --wait';
      sent.on('error', ({ message }) => {
        const cause = serviceUnavailable(message);
        reject(new UserError(`cannot reach the API at ${server}: ${message}; ${advice}`, { cause }));
      });
      sent.once('response', resolve).end(body);
    });
  }

  private async unlessRefused(response: IncomingMessage): Promise<IncomingMessage> {
    if (response.statusCode === 200) return response;
    const message = this.forReader(messageOfResponse(await text(response)));
    const noServers = `${this.access.server} is not a cluster of nestor server, or has an older version; run this command on one of its machines`;
    throw new ServersRefusalError(response.statusCode === 404 ? noServers : message, response.statusCode);
  }

  /** Makes the server's text safe for a terminal, and its commands work as printed. */
  private forReader(message: string): string {
    const flags = (['kubeconfig', 'context'] as const).flatMap((name) => {
      const value = this.selection[name];
      return value === undefined ? [] : ` ${formatCommand([`--${name}`, value])}`;
    });
    const lines = message.split('\n').map(terminalText).join('\n');
    return lines.replaceAll(remoteCommand, (command) => command + flags.join(''));
  }
}
