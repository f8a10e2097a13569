import { networkInterfaces } from 'node:os';
import { type Node, type Pod, resources, type Service } from '#api';
import { type ControllerDependencies, type EventRecorder, type Informer } from '#controller';
import { type DeepReadonly, jsonEquals, type Timer } from '#machinery';
import { canonicalIp, isInCidr, listNodeIps, type MachineGuard, type MachineSocket } from '#network';
import { hostPortsOf, isPodTerminal } from '#pods';
import { readListeningSockets } from '../host/listening-sockets';

interface MachinePortsConfig {
  readonly nodeNames: readonly string[];
  /** The ranges of pods and Services. */
  readonly cidrs: readonly string[];
  /** Ports such as `80/TCP` that belong to the machine even while nothing listens on them. */
  readonly reservedPorts: readonly string[];
  readonly virtualAddress?: string | undefined;
  /** Docker listens on the host ports of its containers, and so refuses those that are in use. */
  readonly runtimeBindsPorts: boolean;
  /** The addresses of the nodes are added to its sources. */
  readonly members?: MachineGuard['members'];
}

/** A socket of the machine that an object asks for. */
interface Claim extends MachineSocket {
  readonly object: DeepReadonly<Pod | Service>;
  readonly isHostPort?: boolean;
}

/** The kernel announces no new listeners. */
const POLL_MS = 3_000;
/** A daemon that restarts within this time keeps its port meanwhile. */
const RESTART_MS = 30_000;
/** The recorder drops events that repeat faster. `nestor why` relies on the repetition. */
const REPORT_MS = 300_000;

/** Decides which ports and addresses Services and pods must leave to the machines, and reports conflicts as events. */
export class MachinePorts {
  /** The result of the last `update`. */
  guard: MachineGuard = { keptSockets: [] };
  private readonly services: Informer<Service>;
  private readonly nodes: Informer<Node>;
  private readonly pods: readonly Informer<Pod>[];
  private readonly recorder: EventRecorder;
  /** Claims of Services, as `address port`. */
  private refused = new Set<string>();
  private otherMachines = new Set<string>();
  /** Only those on claimed ports. */
  private readonly listeners = new Map<string, MachineSocket & { readonly seenAt: number }>();
  private readonly reportedAt = new Map<string, number>();

  constructor(
    private readonly config: MachinePortsConfig,
    private readonly deps: Pick<ControllerDependencies, 'informers' | 'clock' | 'logger' | 'recorder'>,
  ) {
    const { informers } = deps;
    this.services = informers.informer(resources.services);
    this.nodes = informers.informer(resources.nodes);
    this.pods = config.nodeNames.map((name) =>
      informers.informer(resources.pods, { fieldSelector: `spec.nodeName=${name}` }),
    );
    this.recorder = deps.recorder('kube-proxy');
  }

  /** Calls `onChange` when a new or ended listener, pod or node changes a decision. @returns a function that stops it */
  watch(onChange: () => void): () => void {
    let timer: Timer;
    const decisions = () => [this.guard, [...this.refused], [...this.otherMachines]];
    const poll = (): void => {
      timer = this.deps.clock.setTimer(POLL_MS, poll);
      if (!this.config.members && this.guard.keptSockets.length === 0 && this.listClaims().length === 0) return;
      const before = decisions();
      this.update().then(
        () => jsonEquals(before, decisions()) || onChange(),
        (error: unknown) => this.deps.logger.warn({ err: error }, 'cannot read the ports of the machine'),
      );
    };
    timer = this.deps.clock.setTimer(POLL_MS, poll);
    return () => timer.cancel();
  }

  /** Whether a Service gets no rule here for this node port or external address. Other machines decide about their own addresses. */
  readonly isOffLimits = ({ address = '', port }: MachineSocket): boolean =>
    this.refused.has(`${address} ${port}`) || this.otherMachines.has(address);

  /** Rejects if a pod that is about to start asks for a port of the machine. */
  async checkHostPorts(pod: DeepReadonly<Pod>): Promise<void> {
    const claims = hostPortClaims(pod);
    const sockets = claims.length > 0 && this.isTranslated(pod) ? await readListeningSockets() : [];
    const taken = claims.find((claim) => this.findHolders(claim, sockets).length > 0);
    if (taken === undefined) return;
    this.report(taken);
    throw new Error(`the machine itself uses port ${taken.port}; choose another hostPort`);
  }

  /** Decides about the objects that the informers have when it resolves. */
  async update(): Promise<void> {
    const { members, virtualAddress, cidrs } = this.config;
    const sockets = this.listClaims().length > 0 ? await readListeningSockets() : [];
    const claims = this.listClaims();
    const listeners = this.remember(sockets, new Set(claims.map(({ port }) => port)));
    const nodes = this.nodes.lister.list();
    const interfaces = claims.length > 0 ? Object.values(networkInterfaces()).flat() : [];
    const local = interfaces.flatMap((one) => one?.address ?? []);
    // The address of a load balancer may be on an interface, too.
    const balanced = new Set(this.services.lister.list().flatMap(balancerIps));
    const machineIps = new Set([...listNodeIps(nodes), virtualAddress, ...local.filter((ip) => !balanced.has(ip))]);
    const keptSockets: MachineGuard['keptSockets'][number][] = [];
    this.refused = new Set();
    for (const claim of claims) {
      const { address = '', port, isHostPort } = claim;
      const holders = isHostPort || address === '' || machineIps.has(address) ? this.findHolders(claim, listeners) : [];
      if (holders.length === 0 && (isHostPort || !cidrs.some((cidr) => isInCidr(address, cidr)))) continue;
      if (isHostPort || !this.isOwnListener(claim)) this.report(claim);
      const held = holders.flatMap((holder) => holder.address ?? local.filter((ip) => machineIps.has(ip)));
      if (isHostPort) keptSockets.push(...held.map((ip) => ({ address: ip, port })));
      else this.refused.add(`${address} ${port}`);
    }
    const memberIps = members === undefined ? [] : listNodeIps(nodes, 'InternalIP');
    this.otherMachines = new Set(memberIps.filter((ip) => ip !== members?.localIp && !local.includes(ip)));
    this.guard = { keptSockets, members: members && { ...members, sources: [...members.sources, ...memberIps] } };
  }

  private listPods(): DeepReadonly<Pod>[] {
    return this.pods.flatMap(({ lister }) => lister.list()).filter((pod) => !isPodTerminal(pod));
  }

  private listClaims(): Claim[] {
    const pods = this.listPods().filter((pod) => this.isTranslated(pod));
    return [...this.services.lister.list().flatMap(serviceClaims), ...pods.flatMap(hostPortClaims)];
  }

  /** Whether rules forward the pod's host ports. Otherwise a listener on them may be the pod's own. */
  private isTranslated(pod: DeepReadonly<Pod>): boolean {
    return !this.config.runtimeBindsPorts && pod.spec?.hostNetwork !== true;
  }

  /** A Service in front of a pod that listens on the machine loses nothing: that pod gets the traffic directly. */
  private isOwnListener({ object, port }: Claim): boolean {
    return this.listPods()
      .filter((pod) => pod.metadata?.namespace === object.metadata?.namespace && pod.spec?.hostNetwork)
      .some((pod) => hostPortClaims(pod).some((claim) => claim.port === port));
  }

  private remember(sockets: readonly MachineSocket[], claimedPorts: ReadonlySet<string>): MachineSocket[] {
    const now = this.deps.clock.monotonic();
    for (const { address, port } of sockets)
      if (claimedPorts.has(port)) this.listeners.set(`${address} ${port}`, { address, port, seenAt: now });
    for (const [key, { seenAt }] of this.listeners) if (now - seenAt > RESTART_MS) this.listeners.delete(key);
    for (const [key, time] of this.reportedAt) if (now - time > REPORT_MS) this.reportedAt.delete(key);
    return [...this.listeners.values()];
  }

  /** Only host ports cover loopback addresses. */
  private findHolders({ address, port, isHostPort }: Claim, sockets: readonly MachineSocket[]): MachineSocket[] {
    if (this.config.reservedPorts.includes(port)) return [{ port }];
    return sockets
      .filter((socket) => socket.port === port && (isHostPort || !isLoopbackSocket(socket)))
      .filter((socket) => address === undefined || socket.address === undefined || socket.address === address);
  }

  private report({ object, port }: Claim): void {
    const key = `${object.metadata?.uid} ${port}`;
    if (this.reportedAt.has(key)) return;
    this.reportedAt.set(key, this.deps.clock.monotonic());
    const message = `Port ${port} is not forwarded on ${this.config.nodeNames[0]}: the machine or the cluster itself uses it`;
    this.recorder.event(object, 'Warning', 'MachinePortInUse', message);
  }
}

function balancerIps({ status }: DeepReadonly<Service>): string[] {
  return (status?.loadBalancer?.ingress ?? []).flatMap(({ ip }) => ip ?? []);
}

function serviceClaims(object: DeepReadonly<Service>): Claim[] {
  const addresses = [...(object.spec?.externalIPs ?? []), ...balancerIps(object)].flatMap(
    (ip) => canonicalIp(ip) ?? [],
  );
  return (object.spec?.ports ?? []).flatMap(({ port, nodePort, protocol = 'TCP' }) => [
    ...addresses.map((address) => ({ object, address, port: `${port}/${protocol}` })),
    ...(nodePort ? [{ object, port: `${nodePort}/${protocol}` }] : []),
  ]);
}

function hostPortClaims(object: DeepReadonly<Pod>): Claim[] {
  return hostPortsOf(object).map(({ ip, port, protocol }) => {
    const address = ip === '0.0.0.0' || ip === '::' ? undefined : canonicalIp(ip);
    return { object, address, port: `${port}/${protocol}`, isHostPort: true };
  });
}

function isLoopbackSocket({ address = '' }: MachineSocket): boolean {
  return address.startsWith('127.') || address === '::1';
}
