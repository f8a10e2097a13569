import { isPodActive, isPodReady } from '#pods';
import { causesOf, formatRef, type ObjectRef, type Problem, refKey, refOf } from './problem';
import { nameOf } from './cluster-view';
import { type Context, contextOf, type Finding, finding } from './finding';
import { causesIn } from './diagnose';
import { hintsFor } from './near-names';
import { closedPortFinding, endpointOf, inspectingOnly } from './observations';
import { type Direction, type Peer, peerOf } from './policies';
import { declaredPorts, findServicePort, hasNoClusterIp, type ServicePort, targetPortIn } from './ports';
import { toCause } from './root-causes';
import { blockedFinding } from './rules/blocked-connections';
import { portMissing, usesNodeDns } from './rules/dependencies';
import { dnsBlockedFinding } from './rules/network-policies';
import { hasReadyEndpoints } from './rules/services';
import { type Kind, type Of, type Snapshot } from './snapshot';
import { hasLabels, type Workload } from './workloads';

export interface ConnectionQuery {
  /** A pod or a workload. */
  readonly from: ObjectRef;
  /** A Service, a pod or a workload. */
  readonly to: ObjectRef;
  /** Default: all ports of the Service, or all that the pod declares. */
  readonly port?: string | number;
}

export interface Step {
  readonly name: 'source' | 'dns' | 'endpoints' | 'port' | 'egress' | 'ingress';
  /** `unknown`: the snapshot lacks what this step needs. */
  readonly result: 'ok' | 'failed' | 'unknown';
  readonly detail: string;
}

export interface ConnectionTrace {
  /** Up to the first that fails. */
  readonly steps: readonly Step[];
  /** Why that step fails. Empty if none does. */
  readonly causes: readonly Problem[];
}

type Outcome = Step & { readonly causes?: readonly Problem[] };

interface End {
  readonly workload: Workload;
  readonly peer: Peer;
}

const ok = (name: Step['name'], detail: string): Outcome => ({ name, result: 'ok', detail });
const unknown = (name: Step['name'], detail: string): Outcome => ({ name, result: 'unknown', detail });

function failed(name: Step['name'], ...reasons: readonly [Finding] | readonly Problem[]): Outcome {
  const causes = reasons.map((reason) => ('summary' in reason ? reason : toCause(reason)));
  return { name, result: 'failed', detail: causes[0]?.summary ?? '', causes };
}

/** Walks the way of a connection through the objects of a cluster, to the sockets of its destination. */
export function traceConnection(snapshot: Snapshot, query: ConnectionQuery): ConnectionTrace {
  const steps: Step[] = [];
  const context = contextOf(inspectingOnly(snapshot, [query.to.namespace]));
  for (const { causes, ...step } of new Walk(context, query).steps()) {
    steps.push(step);
    if (causes !== undefined) return { steps, causes };
  }
  return { steps, causes: [] };
}

class Walk {
  private readonly causes: readonly Problem[];

  constructor(
    private readonly context: Context,
    private readonly query: ConnectionQuery,
  ) {
    this.causes = causesIn(context);
  }

  *steps(): Iterable<Outcome> {
    const { from, to } = this.query;
    const [client] = this.endsOf(from);
    if (client === undefined) {
      yield this.absent('source', from);
      return;
    }
    yield ok('source', `${formatRef(from)} in ${client.peer.namespace}`);
    yield* to.kind === 'Service' ? this.toService(client) : this.toPod(client);
  }

  private *toService(client: End): Iterable<Outcome> {
    const { view } = this.context;
    const { to, port: wanted } = this.query;
    const service = view.find('Service', to.namespace ?? '', to.name);
    if (service === undefined) {
      yield this.absent('dns', to);
      return;
    }
    yield this.lookup(client, service);
    if (service.spec?.type === 'ExternalName') {
      yield unknown('endpoints', 'the name leads outside of the Service');
      return;
    }
    const named = wanted === undefined ? undefined : findServicePort(service, wanted);
    if (wanted !== undefined && named === undefined && !hasNoClusterIp(service)) {
      yield failed('port', { ...portMissing(service, wanted), object: to });
      return;
    }
    const servers = this.serversOf(service);
    yield this.endpoints(service, servers);
    const ports = wanted === undefined ? (service.spec?.ports ?? []) : [named ?? { port: Number(wanted) }];
    if (servers.length === 0) {
      yield unknown('port', 'the endpoints are not known pods');
      return;
    }
    for (const port of ports) {
      const endpoint = ports.length === 1 ? endpointOf(this.context, service, port) : undefined;
      const closed = endpoint && closedPortFinding(this.context, endpoint);
      if (closed !== undefined) yield failed('port', closed);
      yield* this.toPort(client, servers, port);
    }
  }

  private *toPod(client: End): Iterable<Outcome> {
    const { to, port: wanted } = this.query;
    const servers = this.endsOf(to);
    const [server] = servers;
    if (server === undefined) {
      yield this.absent('endpoints', to);
      return;
    }
    const own = this.criticalCausesOf(to).filter(
      ({ object }) => object.kind !== 'Service' && object.kind !== 'NetworkPolicy',
    );
    yield own.length > 0 ? failed('endpoints', ...own) : ok('endpoints', server.peer.address ?? formatRef(to));
    const declared = declaredPorts(server.peer.spec).map(({ name, containerPort: port, protocol }) => ({
      name,
      port,
      protocol,
    }));
    const ports =
      wanted === undefined
        ? declared
        : [declared.find(({ name, port }) => name === wanted || port === wanted) ?? { port: Number(wanted) }];
    if (!ports.some(({ port }) => port > 0)) {
      yield unknown('port', 'the pod declares no such port; give its number');
      return;
    }
    for (const port of ports) yield* this.toPort(client, servers, port);
  }

  private lookup({ peer, workload }: End, service: Of<'Service'>): Outcome {
    const { view } = this.context;
    if (usesNodeDns(peer.spec)) return failed('dns', finding('dns-policy-wrong', workload.ref, {}));
    const blocked = dnsBlockedFinding(this.context, peer);
    if (blocked !== undefined) return failed('dns', { ...blocked, affected: [workload.ref] });
    const dns = view.find('Service', 'kube-system', 'kube-dns');
    if (dns?.spec?.selector && hasReadyEndpoints(view, dns) === false)
      return failed('dns', finding('dns-unavailable', refOf(dns), {}));
    const { externalName, clusterIP } = service.spec ?? {};
    const answer = externalName ?? (clusterIP === 'None' ? 'the addresses of its pods' : clusterIP);
    return ok('dns', `${nameOf(service)}.${service.metadata?.namespace}.svc resolves to ${answer}`);
  }

  private endpoints(service: Of<'Service'>, servers: readonly End[]): Outcome {
    if (servers.length > 0) return ok('endpoints', `ready pods: ${servers.length}`);
    const hasEndpoints = hasReadyEndpoints(this.context.view, service);
    if (hasEndpoints) return ok('endpoints', 'the Service has ready endpoints');
    const causes = this.criticalCausesOf(refOf(service));
    if (causes.length > 0) return failed('endpoints', ...causes);
    if (hasEndpoints === undefined) return unknown('endpoints', 'EndpointSlices cannot be read');
    return failed('endpoints', finding('service-without-endpoints', refOf(service), {}));
  }

  private *toPort(client: End, servers: readonly End[], port: ServicePort): Iterable<Outcome> {
    const { protocol = 'TCP', targetPort = port.port } = port;
    const targets = servers.flatMap((server) => {
      const number = targetPortIn(server.peer.spec, port);
      return number === undefined
        ? []
        : { server, connection: { from: client.peer, to: server.peer, port: number, protocol } };
    });
    const mistakes = this.portMistakes([targetPort, ...targets.map(({ connection }) => connection.port)]);
    yield mistakes.length > 0
      ? failed('port', ...mistakes)
      : ok('port', `${port.port}/${protocol} leads to port ${targets[0]?.connection.port} of the pod`);
    for (const direction of ['Egress', 'Ingress'] satisfies Direction[]) {
      const name = direction === 'Egress' ? 'egress' : 'ingress';
      const { namespace = '' } = direction === 'Egress' ? this.query.from : this.query.to;
      const blocked = targets
        .map(({ server, connection }) =>
          blockedFinding(this.context.view, direction, connection, client.workload, server.workload),
        )
        .find(Boolean);
      if (blocked !== undefined) yield failed(name, blocked);
      else if (this.context.view.knows('NetworkPolicy', namespace))
        yield ok(name, `no NetworkPolicy in ${namespace} blocks it`);
      else yield unknown(name, `the NetworkPolicies in ${namespace} cannot be read`);
    }
  }

  /** The causes that keep connections from a port of the destination. `names`: its number, and its name if it has one. */
  private portMistakes(names: readonly (string | number)[]): Problem[] {
    const { to } = this.query;
    return causesOf(this.causes, to).filter(({ id, object, params }) => {
      if (id === 'listens-on-localhost') return names.some((port) => String(params['address']).endsWith(`:${port}`));
      const ports = String(params['port']).split(', ');
      return refKey(object) === refKey(to) && names.some((port) => ports.includes(String(port)));
    });
  }

  /** The pod itself, or the pods of a workload. A workload without pods stands for those that it will have. */
  private endsOf(ref: ObjectRef): End[] {
    const workload = this.context.workloads.of(ref);
    if (workload === undefined) return [];
    const pods = workload.pods.filter((pod) => (ref.kind === 'Pod' ? nameOf(pod) === ref.name : isPodActive(pod)));
    return (pods.length > 0 ? pods : [undefined]).map((pod) => ({ workload, peer: peerOf(workload, pod) }));
  }

  private serversOf({ metadata, spec }: Of<'Service'>): End[] {
    const { selector = {}, publishNotReadyAddresses } = spec ?? {};
    return this.context.workloads
      .selectedBy(metadata?.namespace ?? '', selector)
      .flatMap((workload) =>
        workload.pods
          .filter(
            (pod) =>
              isPodActive(pod) &&
              (publishNotReadyAddresses || isPodReady(pod)) &&
              hasLabels(pod.metadata?.labels, selector),
          )
          .map((pod) => ({ workload, peer: peerOf(workload, pod) })),
      );
  }

  private criticalCausesOf(ref: ObjectRef): Problem[] {
    return causesOf(this.causes, ref).filter(({ severity }) => severity === 'critical');
  }

  private absent(step: Step['name'], ref: ObjectRef): Outcome {
    const { view } = this.context;
    const { kind, namespace = '', name } = ref;
    const known = kind as Kind;
    if (!view.knows(known, namespace)) return unknown(step, `${formatRef(ref)} cannot be read`);
    return failed(step, finding('object-missing', ref, { kind, name }, hintsFor(view, known, namespace, name)));
  }
}
