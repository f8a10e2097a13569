import { type CanActivate, type ExecutionContext, Inject, Injectable } from '@nestjs/common';
import { unbase32 } from '#bus';
import { type UserInfo } from '#kinds';
import { getOrCreate, tooManyRequests } from '#machinery';
import { authenticated } from '../../auth/authn/authenticator';
import { type BusRequestContext, type BusRequestOptions, OPTIONS } from './request-context';
import { Senders } from './senders';

/**
 * Finds the user in the subject, and limits the requests of a sender. The broker must enforce who may publish on a
 * subject.
 */
@Injectable()
export class SenderGuard implements CanActivate {
  private readonly users = new Map<string, UserInfo>();

  constructor(
    @Inject(OPTIONS) private readonly options: BusRequestOptions,
    private readonly senders: Senders,
  ) {}

  canActivate(execution: ExecutionContext): boolean {
    const rpc = execution.switchToRpc();
    const context = rpc.getContext<BusRequestContext>();
    const [, , sender = '', user = ''] = context.getArgs()[0].split('.');
    context.user = this.userOf(user);
    if (!this.senders.enter(sender)) {
      const { method, path } = rpc.getData<{ method?: unknown; path?: unknown } | null>() ?? {};
      // The controller does not see requests that a guard refuses.
      this.options.metrics.begin(String(method), String(path))(undefined, 429);
      throw tooManyRequests('too many requests, please try again later', 1);
    }
    context.sender = sender;
    return true;
  }

  private userOf(token: string): UserInfo {
    return getOrCreate(this.users, token, () => {
      const name = unbase32(token);
      return authenticated({ name, groups: this.options.groupsOf(name) });
    });
  }
}
