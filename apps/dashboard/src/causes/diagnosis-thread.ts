// The program of the threads that `DiagnosisThreads` starts. It has no credentials: the main thread sends its requests.
import { once } from 'node:events';
import { MessageChannel, type MessagePort, parentPort } from 'node:worker_threads';
import { type Inspection } from '#diagnosis';
import { type GatherOptions, type Inspector } from '#diagnosis/gather';
import { ApiError, type Status } from '#machinery';
import { findCauses, type FoundCauses } from './find-causes';

export interface ReadRequest {
  /** A path of the API, or the arguments of an inspection, whose result is sent as JSON. */
  readonly target: string | Parameters<Inspector>;
  /** Gets the `ReadResponse`. */
  readonly port: MessagePort;
}
export type ReadResponse = { readonly body: string } | { readonly failure: Status };
export type ThreadMessage = ReadRequest | { readonly found: FoundCauses } | { readonly failure: Status };

async function read(target: ReadRequest['target']): Promise<string> {
  const { port1, port2 } = new MessageChannel();
  parentPort?.postMessage({ target, port: port2 } satisfies ThreadMessage, [port2]);
  const [response] = (await once(port1, 'message')) as [ReadResponse];
  port1.close();
  if ('failure' in response) throw new ApiError(response.failure);
  return response.body;
}

const inspect: Inspector = async (...target) => JSON.parse(await read(target)) as Inspection;

/** Any other error ends the thread, and so reaches the main thread. */
async function outcomeOf(options: GatherOptions): Promise<ThreadMessage> {
  try {
    return { found: await findCauses(options, { read, inspect }) };
  } catch (error) {
    if (error instanceof ApiError) return { failure: error.status };
    throw error;
  }
}

parentPort?.on('message', (options: GatherOptions) => {
  void outcomeOf(options).then((outcome) => parentPort?.postMessage(outcome));
});
