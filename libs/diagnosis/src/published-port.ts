import { hostPortsOf, isPodReady } from '#pods';
import { crashBehindClosedPort } from './crashed-program';
import { type Context, type Finding, finding, quote } from './finding';
import { hasStarted, socketEvidence, socketsOf } from './observations';
import { formatRef, type ObjectRef, refOf } from './problem';
import { type Of } from './snapshot';
import { type Workload } from './workloads';

/** The port of a URL of this machine, such as `http://localhost:3000`. Undefined for other hosts, and for the ports of an ingress. */
export function localPortOf({ hostname, port }: URL): number | undefined {
  const isLocal = /^(localhost|127(\.\d+){3}|\[::1\]|0\.0\.0\.0)$/.test(hostname);
  return isLocal && !['', '80', '443'].includes(port) ? Number(port) : undefined;
}

/** The workloads whose pods have this host port, each with the Services that belong to it. */
export function findHostPortOwners({ view, workloads }: Context, port: number): ObjectRef[] {
  return workloads.all
    .filter((workload) => workload.wantsPods && listHostPorts(workload).some((one) => one.port === port))
    .flatMap((workload) => {
      const { ref, namespace } = workload;
      // The port forwarder of a Compose service has the name of the Service behind it.
      const belongs = (service: Of<'Service'>): boolean =>
        refOf(service).name === ref.name || workloads.selectedBy(namespace, service.spec?.selector).includes(workload);
      const services = view.live('Service').filter((one) => refOf(one).namespace === namespace && belongs(one));
      return [ref, ...services.map((service) => refOf(service))];
    });
}

/** Why the sockets of a ready pod accept no connection to its host port. Undefined if they do, or if that is unknown. */
export function closedHostPort({ view, workloads }: Context, port: number): Finding | undefined {
  for (const { ref, pods } of workloads.all) {
    const pod = pods.find((each) => isPodReady(each) && each.metadata?.deletionTimestamp === undefined);
    const target = pod && hostPortsOf(pod).find((one) => one.port === port && one.protocol === 'TCP')?.containerPort;
    const container = pod?.spec?.containers.find(({ ports }) => ports?.some(({ hostPort }) => hostPort === port));
    if (!pod || !target || !container) continue;
    const found = findClosedPort(view, ref, { pod, container }, target, (details) =>
      finding('published-port-closed', ref, { port, target, container: container.name }, details),
    );
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Compares a port of a container with its sockets. @param describeClosed makes the finding if nothing listens there */
export function findClosedPort(
  view: Context['view'],
  workload: ObjectRef,
  { pod, container }: Parameters<typeof socketsOf>[1],
  target: number,
  describeClosed: (details: Parameters<typeof finding>[3]) => Finding,
): Finding | undefined {
  if (!hasStarted(view, { pod, container })) return undefined;
  const sockets = socketsOf(view, { pod, container });
  const onTarget = sockets?.filter((socket) => socket.port === target);
  if (onTarget === undefined || onTarget.some(({ isLoopback }) => !isLoopback)) return undefined;
  const details = { evidence: socketEvidence(sockets), affected: [refOf(pod)] };
  if (onTarget.length > 0) {
    const params = { container: container.name, address: `127.0.0.1:${target}` };
    return finding('listens-on-localhost', workload, params, details);
  }
  const isListening = sockets?.some(({ isLoopback }) => !isLoopback) === true;
  return crashBehindClosedPort(view, workload, { pod, container }, isListening) ?? describeClosed(details);
}

/** The Services that have this port as a node port, or as a port of their load balancer. */
export function findPublishingServices({ view }: Context, port: number): ObjectRef[] {
  const publishes = ({ spec }: Of<'Service'>): boolean =>
    (spec?.ports ?? []).some((one) => one.nodePort === port || (spec?.type === 'LoadBalancer' && one.port === port));
  return view
    .live('Service')
    .filter(publishes)
    .map((service) => refOf(service));
}

/** Its evidence names the workloads that have the port but are stopped, and the workloads that publish it under another number. */
export function unpublishedPort({ workloads }: Context, url: URL, port: number): Finding {
  const hints = workloads.all.flatMap((workload) => {
    const name = `${formatRef(workload.ref)} in ${workload.namespace}`;
    return listHostPorts(workload).flatMap((one) => {
      if (one.port === port) return `${name} has this port, but is stopped`;
      return one.containerPort === port ? `${name} publishes its port ${port} as ${one.port}` : [];
    });
  });
  const evidence = quote('spec', ...hints.slice(0, 10));
  return finding('port-not-published', { apiVersion: '', kind: 'URL', name: url.href }, { port }, { evidence });
}

function listHostPorts({ spec }: Workload): readonly { readonly port: number; readonly containerPort: number }[] {
  if (spec.hostNetwork !== true) return hostPortsOf({ spec });
  return spec.containers.flatMap(({ ports = [] }) =>
    ports.map(({ containerPort }) => ({ port: containerPort, containerPort })),
  );
}
