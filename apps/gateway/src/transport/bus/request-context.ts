import { type BaseRpcContext } from '@nestjs/microservices';
import { type UserInfo } from '#kinds';
import { type Clock } from '#machinery';
import { type ApiServer } from '../../api/api-server';
import { type AuditService } from '../../api/audit/audit.service';
import { type CacheFeed } from '../../core/cache/cache-feed';
import { type GatewayMetrics } from '../../core/metrics/gateway-metrics';
import { type ApiRequest } from '../../core/request/api-request';

export interface BusRequestOptions {
  readonly api: ApiServer;
  readonly clock: Clock;
  /** Groups of a component's user, besides `system:authenticated`. */
  readonly groupsOf: (user: string) => readonly string[];
  readonly metrics: GatewayMetrics;
  readonly audit: AuditService;
  readonly feed: Pick<CacheFeed, 'revision' | 'waitFor'>;
}

/** Token of `BusRequestOptions`. */
export const OPTIONS = Symbol('options');

/** The context of a message, as `SenderGuard` and the controller complete it. Its argument is the subject. */
export interface BusRequestContext extends BaseRpcContext<[string]> {
  sender?: string;
  user?: UserInfo;
  /** Undefined if the message is not a request. */
  request?: ApiRequest;
}

/** The response to a request; `body` is an object of the API or a `Status`. */
export interface Reply {
  readonly status: number;
  readonly body: unknown;
}
