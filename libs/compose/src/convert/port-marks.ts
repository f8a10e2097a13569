// `x-nestor.public`: on clusters other than that of `nestor up`, other machines reach only the ports that the file marks.
import { basename } from 'node:path';
import { labelValue } from '../labels';
import { type Port, type Service } from '../load/keys';
import { parsePortRange } from '../load/short-syntax';
import { positionOf } from '../problems';
import { isProduction, type Manifest, type ServiceContext } from './context';
import {
  hostNetworkPorts,
  isLoopback,
  listOpenPorts,
  nameOpenPort,
  type OpenPort,
  publicPortsAnnotation,
} from './port-openings';

const overrideFileName = /^(docker-)?compose\.override\.ya?ml$/;

export function hostPortOf({ published = '' }: Port): number | undefined {
  return parsePortRange(published)?.first || undefined;
}

export function hostAddressOf({ host_ip: address = '' }: Port): string | undefined {
  return ['', '0.0.0.0'].includes(address) ? undefined : address;
}

function namePort(port: Port): string {
  return nameOpenPort({ ...port, address: hostAddressOf(port), published: hostPortOf(port) });
}

/** The number by which the list in `x-nestor.public` names the port. */
function numberOf(port: Port): number {
  return hostPortOf(port) ?? port.target;
}

/** Whether the file marks the port as public. Undefined if it does not say. */
export function readMark(service: Service, port: Port): boolean | undefined {
  const own = port['x-nestor']?.public;
  const marks = service['x-nestor']?.public;
  if (own !== undefined) return own;
  if (isLoopback(port.host_ip)) return false;
  if (Array.isArray(marks)) return marks.includes(numberOf(port));
  return marks === true && isAddedByOverride(service, port) ? undefined : marks;
}

/** The override file is loaded unasked, and has a developer's ports. The author of `public: true` in another file has not seen them. */
function isAddedByOverride(service: Service, port: Port): boolean {
  const file = positionOf(port)?.file ?? '';
  return overrideFileName.test(basename(file)) && file !== positionOf(service['x-nestor'], 'public')?.file;
}

/** Whether the file names this very port as public, which `public: true` of the service does not. */
export function isNamedPublic(service: Service, port: Port): boolean {
  return readMark(service, port) === true && (port['x-nestor']?.public ?? service['x-nestor']?.public !== true);
}

/** The deployed port that stays open because the file says nothing about it. */
export function findKeptPort(context: ServiceContext, port: Port): OpenPort | undefined {
  return readMark(context.service, port) === undefined ? findUnmarked(context, namePort(port)) : undefined;
}

function findUnmarked({ target, name }: ServiceContext, port: string): OpenPort | undefined {
  return target.unmarkedPorts?.find((one) => one.service === labelValue(name) && one.port === port);
}

/** Whether the port gets a number on the nodes. A port of the loopback address needs no mark, because no other machine reaches it. */
export function isPublished(context: ServiceContext, port: Port): boolean {
  if (!isProduction(context.target) || isLoopback(port.host_ip)) return true;
  return readMark(context.service, port) ?? findKeptPort(context, port) !== undefined;
}

/** @throws ComposeError for a mark that can have no effect, and for a service on the host's network that lacks one */
export function checkMarks(context: ServiceContext): void {
  const { ports = [], network_mode: mode, 'x-nestor': { public: marks } = {} } = context.service;
  if (!isProduction(context.target)) return;
  if (mode === 'host') return checkHostNetwork(context);
  const reachable = ports.filter(({ host_ip: address }) => !isLoopback(address));
  const loopback = ports.find((port) => port['x-nestor']?.public === true && !reachable.includes(port));
  if (loopback !== undefined)
    throw context.error('ports', `a port of ${loopback.host_ip} cannot be public; remove the address`, loopback);
  const numbers = [...new Set(reachable.map(numberOf))];
  const unknown = Array.isArray(marks) ? marks.find((number) => !numbers.includes(number)) : undefined;
  if (unknown === undefined) return;
  const remedy = numbers.length === 0 ? 'add it there' : `the published ports are ${numbers.join(', ')}`;
  throw context.error('x-nestor.public', `ports does not publish ${unknown} to other machines; ${remedy}`);
}

/** Nothing filters the ports of such a service, so it has all of them open or does not run. */
function checkHostNetwork(context: ServiceContext): void {
  const marks = context.service['x-nestor']?.public;
  const isKept = marks === undefined && findUnmarked(context, hostNetworkPorts) !== undefined;
  // Pod Security refuses the service in any case, and says why.
  if (marks === true || isKept || context.target.forbidsHost) return;
  throw context.error(
    'network_mode',
    "on the host's network, every port on which the service listens is public; remove network_mode, or accept that with x-nestor: { public: true }",
  );
}

/** Records on a workload or Service which of its open ports the file marks. A later `up` closes such a port when its mark is gone. */
export function withPublicMarks<T extends Manifest>({ service, target }: ServiceContext, object: T): T {
  if (!isProduction(target)) return object;
  const marked = (service.ports ?? []).filter((port) => readMark(service, port)).map(namePort);
  if (service['x-nestor']?.public === true) marked.push(hostNetworkPorts);
  const names = listOpenPorts(object).flatMap(({ port }) => (marked.includes(port) ? port : []));
  if (names.length === 0) return object;
  const annotations = { ...object.metadata.annotations, [publicPortsAnnotation]: names.join() };
  return { ...object, metadata: { ...object.metadata, annotations } };
}

/**
 * The keys `ports` and `x-nestor` for a one-off container of the service. Each port of the file has a mark of its own, so no mark of the
 * service covers a port that `--publish` adds.
 */
export function selectOneOffPorts(service: Service, hasServicePorts: boolean): Pick<Service, 'ports' | 'x-nestor'> {
  const { ports = [], network_mode: mode, 'x-nestor': { public: marks } = {} } = service;
  const withMark = (port: Port): Port => ({ ...port, 'x-nestor': { public: readMark(service, port) === true } });
  return {
    ports: hasServicePorts ? ports.map(withMark) : [],
    'x-nestor': mode === 'host' ? { public: marks } : undefined,
  };
}

/** @throws ComposeError if `run --publish` would open a port of the servers */
export function checkOneOffPorts(context: ServiceContext): void {
  const { service, target } = context;
  const added = service.ports?.find((port) => readMark(service, port) === undefined);
  if (added === undefined || !isProduction(target)) return;
  const local = `127.0.0.1:${numberOf(added)}:${added.target}`;
  throw context.error(
    'ports',
    `--publish would open ${namePort(added)} to everybody; publish ${local} or use kubectl port-forward. --service-ports publishes the ports that x-nestor.public marks`,
  );
}
