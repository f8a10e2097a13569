import { type Fence } from '#client';
import { type FeatureGate, type StrategyContext, type UserInfo } from '#kinds';
import { type Clock, formatTime } from '#machinery';
import { type ApiRequest } from './api-request';
import { type WriteOptions } from './options';
import { type RequestAudit } from './request-audit';

/** The parts of a write request that all stages need. */
export interface WriteContext {
  readonly user: UserInfo;
  readonly namespace: string;
  /** '' for creates and collections. */
  readonly name: string;
  readonly subresource: string;
  readonly options: WriteOptions;
  /** The client's field manager; by default the first word of its user agent. */
  readonly manager: string;
  /** For writes by a leader: the term in which they must happen. */
  readonly fence?: Fence;
  readonly audit?: RequestAudit;
  /** Tells whether the request is large, or has timed out. Absent for the gateway's own writes. */
  readonly request?: Pick<ApiRequest, 'body' | 'hasTimedOut'>;
  readonly warn: (message: string) => void;
}

/** The user of the gateway's own requests. */
export const apiServerUser = 'system:apiserver';

/** The context of the gateway's own writes. */
export function systemContext(namespace: string, name: string): WriteContext {
  const manager = 'kube-apiserver';
  return {
    user: { name: apiServerUser, groups: ['system:masters', 'system:authenticated'] },
    namespace,
    name,
    subresource: '',
    options: { dryRun: false, fieldManager: manager, fieldValidation: 'Ignore', force: undefined },
    manager,
    warn: () => undefined,
  };
}

export function strategyContext(
  context: WriteContext,
  clock: Clock,
  featureGates: ReadonlySet<FeatureGate>,
): StrategyContext {
  const nowMs = clock.now();
  const { user, namespace, subresource } = context;
  const { dryRun } = context.options;
  return { user, namespace, subresource, nowMs, now: formatTime(nowMs), dryRun, featureGates };
}

/** `prefixFromUserAgent`: the printable text before the first slash, at most 128 bytes. */
export function managerFromUserAgent(userAgent: string): string {
  const name = userAgent.split('/', 1)[0] ?? '';
  if (/^[ -~]{1,128}$/.test(name)) return name;
  let manager = '';
  for (const character of name) {
    if (/[\p{C}]/u.test(character)) continue;
    if (Buffer.byteLength(manager) + Buffer.byteLength(character) > 128) break;
    manager += character;
  }
  return manager === '' ? 'unknown' : manager;
}
