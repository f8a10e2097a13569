import { type Of } from './snapshot';
import { type Container, containersOf, type Spec } from './workloads';

export type ServicePort = NonNullable<NonNullable<Of<'Service'>['spec']>['ports']>[number];

/** The protocols whose sockets an inspection lists. */
export type Protocol = 'TCP' | 'UDP';
export const otherProtocol = { TCP: 'UDP', UDP: 'TCP' } as const;

/** Web servers listen on one of these, and people mix them up. */
export const webPorts: ReadonlySet<number> = new Set([80, 3000, 5000, 8000, 8080]);

export function declaredPorts(spec: Spec): NonNullable<Container['ports']> {
  return containersOf(spec).flatMap(({ container }) => container.ports ?? []);
}

/** The port of the pod to which a Service sends. Undefined if the pod has no port with the name in `targetPort`. */
export function targetPortIn(spec: Spec, { port, targetPort = port }: ServicePort): number | undefined {
  if (typeof targetPort === 'number') return targetPort;
  return declaredPorts(spec).find(({ name }) => name === targetPort)?.containerPort;
}

export function sendsTo(spec: Spec, servicePort: ServicePort, podPort: number, protocol: Protocol): boolean {
  return targetPortIn(spec, servicePort) === podPort && (servicePort.protocol ?? 'TCP') === protocol;
}

/** Whether a value, such as the command and the variables of a container, has the number as a word. */
export function mentionsPort(value: unknown, port: number): boolean {
  return new RegExp(`\\b${port}\\b`).test(
    JSON.stringify(value, (_, part: unknown) => (typeof part === 'bigint' ? 0 : part)),
  );
}

/** The ports on which a container listens according to its command or its variable PORT. */
export function configuredPorts({ command = [], args = [], env = [] }: Container): number[] {
  const flags = [...command, ...args]
    .join(' ')
    .matchAll(/(?:httpd\b[^;&]* -p|--listen|http\.server)[ =](?:[\d.]*:)?(\d{2,5})(?![\d.])/g);
  const variable = env.find(({ name }) => name === 'PORT')?.value;
  return [...[...flags].map(([, port]) => Number(port)), Number(variable)].filter((port) => port > 0);
}

export function findServicePort(service: Of<'Service'>, wanted: string | number): ServicePort | undefined {
  return service.spec?.ports?.find(({ name, port }) => name === wanted || port === wanted);
}

export function formatServicePorts(service: Of<'Service'>): string {
  return (service.spec?.ports ?? []).map(({ name, port }) => (name ? `${port} (${name})` : port)).join(', ') || 'none';
}

/** Clients of such a Service connect to its pods or to another host directly, on any port. */
export function hasNoClusterIp({ spec }: Of<'Service'>): boolean {
  return spec?.clusterIP === 'None' || spec?.type === 'ExternalName';
}
