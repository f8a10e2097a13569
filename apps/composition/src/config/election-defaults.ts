import { scaleTimeout } from '#machinery';
import { electionSettings } from '#process';
import { electedComponents } from '../../../components';

const seconds = (count: number): string => `${scaleTimeout(count)}s`;

/**
 * The settings of a component's leader election on a server, where they differ from the defaults of a separate process.
 * @param given its settings in `cluster.yaml`. A controller with its own timings needs its own election
 */
export function electionDefaults(component: string, given: object = {}): Readonly<Record<string, string>> {
  // When its leader fails with a machine, the next one still has to wait ten seconds for that machine's heartbeat.
  if (component === 'node-controller')
    return { LEASE_DURATION: seconds(6), RENEW_DEADLINE: seconds(4), RETRY_PERIOD: seconds(1) };
  // Another server's controllers work within 15 s.
  const isController = electedComponents('servers').some(({ name }) => name === component);
  const isShared = !Object.keys(electionSettings).some((setting) => setting in given);
  return isController
    ? { LEASE_DURATION: seconds(10), RENEW_DEADLINE: seconds(7), SHARED_ELECTION: String(isShared) }
    : {};
}
