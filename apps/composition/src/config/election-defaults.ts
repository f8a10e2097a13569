import { electionSettings } from '#process';
import { electedComponents } from '../../../components';

/**
 * The settings of a component's leader election on a server, where they differ from the defaults of a separate process.
 * @param given its settings in `cluster.yaml`. A controller with its own timings needs its own election
 */
export function electionDefaults(component: string, given: object = {}): Readonly<Record<string, string>> {
  // When its leader fails with a machine, the next one still has to wait ten seconds for that machine's heartbeat.
  if (component === 'node-controller') return { LEASE_DURATION: '6s', RENEW_DEADLINE: '4s', RETRY_PERIOD: '1s' };
  // Another server's controllers work within 15 s.
  const isController = electedComponents().some(({ name }) => name === component);
  const isShared = !Object.keys(electionSettings).some((setting) => setting in given);
  return isController ? { LEASE_DURATION: '10s', RENEW_DEADLINE: '7s', SHARED_ELECTION: String(isShared) } : {};
}
