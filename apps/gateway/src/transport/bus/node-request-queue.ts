import { busHeartbeatLease, type Lease } from '#api';
import { type Payload } from '#bus';
import { WriteWindow } from '#client';
import { type Clock, scaleTimeout, serviceUnavailable, tooManyRequests } from '#machinery';
import { type ApiRequest } from '../../core/request/api-request';
import { joinBatch } from '../../core/request/request-batch';

const concurrency = 16;
/** Half of the callers' timeout, so that the gateway does no work whose result would arrive too late. */
const longestWaitSeconds = scaleTimeout(5);
// The refusals are shared, because a stack trace for each would cost more than the rest of the response.
const replayRefusal = tooManyRequests('too many nodes are catching up, try again later', longestWaitSeconds);
/** Not 429, after which the client would retry instead of waiting for its next regular renewal. */
const renewalRefusal = serviceUnavailable('too many nodes are renewing their Leases');

/**
 * Queues the requests that thousands of nodes send together after a failure: replays of missed watch events, and Lease renewals of
 * workers that send their heartbeats on the bus.
 *
 * Only a few are served at a time, with nodes taking turns, so that elections and users' requests get through however slow the gateway is.
 * A node that waits here sends no retries, which would cost the gateway almost as much as serving it.
 */
export class NodeRequestQueue {
  private readonly window: WriteWindow;

  constructor(private readonly clock: Clock) {
    this.window = new WriteWindow(clock, concurrency);
  }

  /**
   * Calls `serve` when the node's turn has come, or at once if the request is not of a kind that is queued.
   * @throws TooManyRequests or ServiceUnavailable if the request has waited for more than `longestWaitSeconds`
   */
  run<T>(request: ApiRequest, payload: Payload, serve: () => Promise<T>): Promise<T> {
    if (!request.user.groups.includes('system:nodes')) return serve();
    const isReplay = request.query.has('watch');
    if (!isReplay && !renewsLongLease(request, payload)) return serve();
    const deadline = this.clock.monotonic() + longestWaitSeconds * 1000;
    return this.window.run(request.user.name, async () => {
      if (this.clock.monotonic() > deadline) throw isReplay ? replayRefusal : renewalRefusal;
      // Yield to the event loop. Replays are served from memory, so the whole queue would otherwise run before any new request is read.
      await joinBatch();
      return serve();
    });
  }
}

function renewsLongLease({ method }: ApiRequest, payload: Payload): boolean {
  const { body } = payload as { body?: Lease };
  return method === 'PUT' && body?.spec?.leaseDurationSeconds === busHeartbeatLease.durationSeconds;
}
