import { Inject, Injectable } from '@nestjs/common';
import { type Clock } from '#machinery';
import { isPodTerminal } from '#pods';
import { type ContainerRuntime, type LogOptions } from '#runtime';
import { findContainer } from '../pod-model/pod-containers';
import { CLOCK, RUNTIME } from '../tokens';
import { HttpFailure } from './http-failure';
import { PodFinder } from './pod-finder';
import { type PlainRequest } from './routes';

@Injectable()
export class ContainerLogs {
  constructor(
    @Inject(RUNTIME) private readonly runtime: ContainerRuntime,
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly finder: PodFinder,
  ) {}

  /** GET /containerLogs/{namespace}/{pod}/{container}: streams until the logs end or the client disconnects. */
  async serve({ parameters, query, response, signal }: PlainRequest): Promise<void> {
    const options = logOptions(query, this.clock.now());
    const containers = await this.finder.containers(parameters);
    const pod = this.finder.pod(parameters);
    const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
    const { waiting } =
      [...initContainerStatuses, ...containerStatuses].find(({ name }) => name === parameters.container)?.state ?? {};
    const where = `container "${parameters.container}" in pod "${parameters.pod}"`;
    const [latest] = containers;
    const isPrevious = query.get('previous') === 'true';
    const started = containers.filter(({ state }) => state !== 'created');
    // While the next instance is waiting to start, the latest one is already the previous one.
    const previous = latest?.state === 'exited' && waiting !== undefined ? latest : started[1];
    const wanted = isPrevious ? previous : started[0];
    if (wanted === undefined) {
      if (isPrevious) throw new HttpFailure(400, `previous terminated ${where} not found`);
      if (waiting === undefined && isPodTerminal(pod)) throw new HttpFailure(400, `${where} is not available`);
      const isInit = findContainer(pod, parameters.container ?? '')?.kind === 'init';
      const reason = waiting?.reason ?? (isInit ? 'PodInitializing' : 'ContainerCreating');
      throw new HttpFailure(400, `${where} is waiting to start: ${reason}`);
    }
    const ended = new AbortController();
    response.on('close', () => ended.abort(new Error('the client has disconnected')));
    response.writeHead(200, { 'content-type': 'text/plain; charset=utf-8' });
    response.flushHeaders();
    await this.runtime.logs(wanted.id, options, response, response, AbortSignal.any([signal, ended.signal]));
    if (!response.writableEnded) response.end();
  }
}

/** Parses the query of a log request. @throws HttpFailure 400 for an invalid number or time */
export function logOptions(query: URLSearchParams, now: number): LogOptions {
  const count = (name: string): number | undefined => {
    const text = query.get(name);
    if (text === null || text === '') return undefined;
    const value = Number(text);
    if (!Number.isInteger(value) || value < 0) throw new HttpFailure(400, `unable to decode ${name} "${text}"`);
    return value;
  };
  const sinceSeconds = count('sinceSeconds');
  const sinceTime = query.get('sinceTime');
  const since =
    sinceSeconds !== undefined ? now - sinceSeconds * 1000 : sinceTime === null ? undefined : Date.parse(sinceTime);
  if (since !== undefined && Number.isNaN(since))
    throw new HttpFailure(400, `unable to decode sinceTime "${sinceTime}"`);
  const tailLines = count('tailLines');
  const limitBytes = count('limitBytes');
  const stream = query.get('stream');
  return {
    follow: query.get('follow') === 'true',
    timestamps: query.get('timestamps') === 'true',
    ...(tailLines === undefined ? {} : { tailLines }),
    ...(limitBytes === undefined ? {} : { limitBytes }),
    ...(since === undefined ? {} : { since }),
    ...(stream === 'Stdout' || stream === 'Stderr' ? { stream } : {}),
  };
}
