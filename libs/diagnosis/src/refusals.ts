import { type Address, configuredAddresses, serviceAt } from './addresses';
import { type ClusterView } from './cluster-view';
import { type Context } from './finding';
import { linesSinceSuccess, networkFailureIn } from './network-failures';
import { findServicePort, type ServicePort } from './ports';
import { type ContainerOfWorkload } from './settings';
import { type ContainerLog, type Of } from './snapshot';

/** A port of a Service that keeps refusing the connections of a client. */
export interface Refusal {
  readonly service: Of<'Service'>;
  readonly port: ServicePort;
  readonly line: string;
  /** When the client last logged it, in milliseconds since the epoch. */
  readonly time: number;
}

const refused = /refused|Couldn't connect to server|Could not connect to server/i;
const longestPauseMs = 120_000;
/** Extra time to wait for the next failure: the retry may be late, reading logs takes time, and the node's clock may differ. */
const toleranceMs = 10_000;

/** Many clients log nothing when they succeed. So the failures count as over when the client's next retry should have logged one and has not. */
function isOngoing(times: readonly number[], now: number): boolean {
  const pauses = times.slice(1).map((time, index) => time - (times[index] ?? time));
  const last = times.at(-1) ?? 0;
  return pauses.length > 0 && now - last <= Math.min(Math.max(...pauses), longestPauseMs) + toleranceMs;
}

/** BusyBox logs only the IP address, and some programs log no address. Then it is taken from the settings of the client. */
function refusedAddress(view: ClusterView, client: ContainerOfWorkload, line: string): Address | undefined {
  const logged = networkFailureIn([line])?.address;
  if (logged !== undefined) return logged;
  const ip = /\b\d+(?:\.\d+){3}\b/.exec(line)?.[0];
  const [only, ...others] = configuredAddresses(view, client).filter(
    ({ host }) => ip === undefined || serviceAt(view, client.workload.namespace, host)?.spec?.clusterIP === ip,
  );
  return others.every(({ host, port }) => host === only?.host && port === only.port) ? only : undefined;
}

function refusalIn({ view, workloads }: Context, log: ContainerLog): Refusal | undefined {
  const { namespace, times = [] } = log;
  const workload = workloads.of({ kind: 'Pod', namespace, name: log.pod });
  const container = workload?.spec.containers.find(({ name }) => name === log.container);
  const pod = view.find('Pod', namespace, log.pod);
  if (workload === undefined || container === undefined || pod === undefined) return undefined;
  const lines = view.logOf(pod, container.name);
  const line = linesSinceSuccess(lines).findLast((each) => refused.test(each));
  const failureTimes = times.filter((_, index) => refused.test(lines[index] ?? ''));
  if (line === undefined || !isOngoing(failureTimes, view.now)) return undefined;

  const address = refusedAddress(view, { workload, container }, line);
  const service = address && serviceAt(view, namespace, address.host);
  const port = service && findServicePort(service, address.port ?? service.spec?.ports?.[0]?.port ?? 0);
  return service && port && { service, port, line, time: Math.max(...failureTimes) };
}

/** The refusals that the logs of a snapshot show, and that still go on. */
export function ongoingRefusals(context: Context): Refusal[] {
  return (context.view.snapshot.logs ?? []).flatMap((log) => refusalIn(context, log) ?? []);
}
