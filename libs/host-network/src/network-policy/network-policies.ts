import { type Pod, resources } from '#api';
import { type DeepReadonly, scaleTimeout, type Timer, withTimeout } from '#machinery';
import { type RunningComponent } from '#telemetry';
import { type PolicyEnforcer } from './policy-enforcer';
import {
  type NetworkPolicyConfig,
  type NetworkPolicyDependencies,
  type PolicyHost,
  removePolicyTables,
} from './policy-host';

export interface NetworkPolicies extends RunningComponent {
  /**
   * Await this before a pod gets its network. Resolves when the policies that select the pod are in effect, at once if there are none.
   * Rejects if that takes too long.
   */
  beforeSandbox(pod: DeepReadonly<Pod>, ip: string, ipv6?: string): Promise<void>;
}

/** How long a pod waits for its rules before the attempt to start it fails. */
const LIMIT_MS = scaleTimeout(10_000);
/** When to look for rules of an earlier process, if there is no policy. Not at once, since that would delay the start of the cluster. */
const CLEAN_UP_MS = 5000;

/**
 * Applies NetworkPolicies to the pods of this host. There must be only one per network namespace. The program for that is loaded with the
 * first policy.
 */
export async function createNetworkPolicies(
  config: NetworkPolicyConfig,
  deps: NetworkPolicyDependencies,
): Promise<NetworkPolicies> {
  const { informers, clock, logger, host } = deps;
  const policies = informers.informer(resources.networkPolicies);
  let enforcer: Promise<PolicyEnforcer> | undefined;
  let cleanUp: Timer | undefined;
  let cleaned = Promise.resolve();
  let isStopped = false;

  const removeRules = (present: PolicyHost): void => {
    cleaned = removePolicyTables(present).catch((error: unknown) =>
      logger.warn({ err: error }, 'the rules of earlier network policies cannot be removed'),
    );
  };
  const load = async (present: PolicyHost): Promise<PolicyEnforcer> => {
    await cleaned;
    const { PolicyEnforcer: Enforcer } = await import('./index.js');
    return new Enforcer(policies, config, { ...deps, host: present });
  };
  const reportIgnored = (): void => {
    const areIgnored = host === undefined && policies.lister.list().length > 0;
    deps.faults?.set('NetworkPolicies have no effect', areIgnored ? 'the node agent cannot use nftables' : undefined);
  };
  const removeHandler = policies.addHandler({
    onDelete: reportIgnored,
    onAdd: () => {
      if (isStopped || enforcer !== undefined) return;
      cleanUp?.cancel();
      if (host === undefined) return reportIgnored();
      enforcer = load(host);
      enforcer.catch((error: unknown) => logger.error({ err: error }, 'network policies cannot be applied'));
    },
  });
  policies.waitFor(0).then(
    () => {
      if (isStopped || enforcer !== undefined || host === undefined) return;
      cleanUp = clock.setTimer(CLEAN_UP_MS, () => removeRules(host));
    },
    (error: unknown) => {
      if (!isStopped) logger.error({ err: error }, 'the informer of network policies has failed');
    },
  );

  const stop = async (): Promise<void> => {
    isStopped = true;
    removeHandler();
    cleanUp?.cancel();
    await cleaned;
    await (await enforcer)?.stop();
  };
  let stopped: Promise<void> | undefined;
  return {
    name: 'network policies',
    stop: () => (stopped ??= stop()),
    async beforeSandbox(pod, ip, ipv6) {
      if (host === undefined || (policies.hasSynced() && policies.lister.list().length === 0)) return;
      const apply = async (): Promise<void> => {
        await policies.waitFor(0);
        await (await enforcer)?.beforeSandbox(pod, ip, ipv6);
      };
      await withTimeout(clock, LIMIT_MS, apply(), () => new Error('the network policies of the pod cannot be applied'));
    },
  };
}
