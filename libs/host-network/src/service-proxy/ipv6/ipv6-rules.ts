import {
  computeServiceRules,
  type NftOptions,
  type RuleSet,
  type ServiceRulesCache,
  type ServiceRulesOptions,
  ServiceTable,
} from '#network';
import { type HostNetwork } from '../host-network';

type Objects = Parameters<typeof computeServiceRules>;

/** The rules for the IPv6 addresses of Services, in a table of their own. */
export class Ipv6Rules {
  private readonly table = new ServiceTable();
  private readonly cache: ServiceRulesCache = new WeakMap();

  /** Computes the rules and applies what has changed. Rejects with the error of nft: then call `forget`. */
  async apply(
    network: HostNetwork,
    [services, slices]: readonly [Objects[0], Objects[1]],
    options: ServiceRulesOptions,
    tableOptions: NftOptions,
  ): Promise<RuleSet> {
    const ruleSet = computeServiceRules(services, slices, { ...options, family: 'IPv6' }, this.cache);
    const script = this.table.changeTo(ruleSet, { ...tableOptions, family: 'ip6' });
    if (script !== '') await network.apply(script);
    return ruleSet;
  }

  /** Makes `apply` replace the whole table: the kernel's state is unknown, or another program has deleted it. */
  forget(): void {
    this.table.forget();
  }
}
