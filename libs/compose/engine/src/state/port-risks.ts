// What a release would change about the ports that other machines can reach, although nobody has asked for it.
import { listOpenPorts, type OpenPort } from '#compose/ports';
import { nameRisk, type Risk } from '#plans';
import { type LiveObject } from './project-objects';

/** The ports that are closed now, and that the manifests of an earlier release would open. */
export function findReopenedPorts(live: readonly LiveObject[], wanted: readonly LiveObject[]): Risk[] {
  const open = live.flatMap(listOpenPorts);
  return wanted
    .flatMap(listOpenPorts)
    .filter((one) => findSame(open, one) === undefined)
    .map(({ service, port }) => ({
      name: nameRisk('open-port', service, port),
      harm: `The port ${port} of ${service} is closed now, and would be open to everybody who can reach the servers`,
      safeWay: 'To keep it closed, deploy the earlier version with nestor compose up, without a mark on that port',
    }));
}

/** The ports that all servers accept now, and that only the servers with a pod of the service would accept. */
export function findNarrowedPorts(live: readonly LiveObject[], wanted: readonly LiveObject[]): Risk[] {
  const open = live.flatMap(listOpenPorts);
  const isLocal = ({ spec }: LiveObject & { spec?: { externalTrafficPolicy?: string } }): boolean =>
    spec?.externalTrafficPolicy === 'Local';
  return wanted
    .filter(isLocal)
    .flatMap(listOpenPorts)
    .filter((one) => findSame(open, one)?.isForwardedByNodes)
    .map(({ service, port }) => ({
      name: nameRisk('narrow-port', service, port),
      harm: `All servers accept the port ${port} of ${service} now. So that it sees its clients' addresses, only the servers that run ${service} would accept it`,
      safeWay: 'First choose its servers with deploy.placement, and point the clients at them',
    }));
}

function findSame(ports: readonly OpenPort[], { service, port }: OpenPort): OpenPort | undefined {
  return ports.find((one) => one.service === service && one.port === port);
}
