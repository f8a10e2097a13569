import { type Field } from './problem';
import { type ClusterView } from './cluster-view';
import { type ContainerOfWorkload, expand, mountedFiles, type Setting, variablesOf, wordsOf } from './settings';
import { type Of } from './snapshot';

/** A host to which a container connects. */
export interface Address {
  readonly host: string;
  readonly port?: number;
}

export interface ConfiguredAddress extends Address {
  /** Relative to the container. */
  readonly field: Field;
}

export const hostPattern = '([a-z][a-z0-9-]*(?:\\.[a-z0-9-]+)*)';
const url = new RegExp(`\\b([a-z][a-z0-9+]*)://(?:[^\\s/@]*@)?${hostPattern}(?::(\\d+))?(?![\\w$@:.-])`, 'g');
const hostAndPort = new RegExp(`^${hostPattern}(?::(\\d{2,5}))?$`);
const defaultPorts: Readonly<Record<string, number>> = { http: 80, https: 443 };
const networkSchemes = /^(https?|wss?|grpcs?|tcp|postgres(ql)?|mysql|rediss?|mongodb|amqps?|nats)$/;
const addressVariable = /(HOST|HOSTNAME|ADDR|ADDRESS|SERVERS?|ENDPOINT|URL|UPSTREAM|BACKEND|BROKERS?)$/i;

/** Tools that scripts use to wait for a server, or to talk to it. */
const clientCommands = [
  `\\bnc(?: -\\w+(?: \\d+)?){1,4} ${hostPattern} (\\d{2,5})\\b`,
  `\\b(?:pg_isready|psql|redis-cli|mysql|mysqladmin) [^;&|]{0,80}?(?:-h ?|--host[ =])${hostPattern}(?![\\w$.-])(?:[^;&|]{0,80}? (?:-p ?|--port[ =])(\\d{2,5})\\b)?`,
  `\\b(?:nslookup|getent hosts) ${hostPattern}(?![\\w$.-])`,
].map((pattern) => new RegExp(pattern, 'g'));
const nginxBackend = new RegExp(`\\b(?:\\w+_pass|server)\\s+(?:(https?)://)?${hostPattern}(?::(\\d+))?[\\s/;]`, 'g');

function addressesIn(text: string): Address[] {
  return [...text.matchAll(url)]
    .filter(([, scheme = '']) => networkSchemes.test(scheme))
    .map(([, scheme = '', name = '', port]) => ({ host: name, port: port ? Number(port) : defaultPorts[scheme] }));
}

/** `DB_HOST` has its port in `DB_PORT`. */
function addressesInVariable({ name, value = '' }: Setting, variables: readonly Setting[]): Address[] {
  const text = expand(value, variables);
  const [, host, ownPort] = (addressVariable.test(name) && hostAndPort.exec(text)) || [];
  if (host === undefined) return addressesIn(text);
  const portName = name.replace(/(?<=.)HOST(NAME)?$/, 'PORT');
  const port = ownPort ?? variables.find((other) => other.name === portName)?.value;
  return [{ host, port: Number(port) || undefined }];
}

function addressesInCommand(text: string): Address[] {
  const calls = clientCommands.flatMap((pattern) => [...text.matchAll(pattern)]);
  return [...addressesIn(text), ...calls.map(([, host = '', port]) => ({ host, port: Number(port) || undefined }))];
}

function nginxBackendsIn(text: string): Address[] {
  const groups = [...text.matchAll(/\bupstream\s+([\w.-]+)/g)].map(([, name]) => name);
  return [...text.matchAll(nginxBackend)].flatMap(([, scheme = '', host = '', ownPort]) => {
    const port = ownPort ? Number(ownPort) : defaultPorts[scheme];
    return port === undefined || (!ownPort && groups.includes(host)) ? [] : { host, port };
  });
}

/** The addresses in the variables and the command of a container, and in the nginx configuration that it mounts. */
export function configuredAddresses(view: ClusterView, subject: ContainerOfWorkload): ConfiguredAddress[] {
  const variables = variablesOf(view, subject);
  const at = (field: Field, addresses: Address[]) => addresses.map((address) => ({ ...address, field }));
  return [
    ...variables.flatMap((variable) => at(variable.field, addressesInVariable(variable, variables))),
    ...(['command', 'args'] as const).flatMap((list) =>
      at([list], addressesInCommand(expand((subject.container[list] ?? []).join(' '), variables))),
    ),
    ...mountedFiles(view, subject)
      .filter(({ name }) => name.endsWith('.conf'))
      .flatMap(({ value, field }) => at(field, nginxBackendsIn(value))),
  ];
}

/** The addresses inside the cluster that a log, or any setting of a container, mentions in any form. */
export function mentionedAddresses(
  view: ClusterView,
  subject: ContainerOfWorkload,
  lines: readonly string[],
): Address[] {
  const { namespace } = subject.workload;
  const settings = [...variablesOf(view, subject), ...mountedFiles(view, subject)].map(({ value = '' }) => value);
  const words = [...lines, ...settings, ...wordsOf(subject.container)].flatMap((text) => text.split(/[^\w.:-]+/));
  return [...new Set(words)].flatMap((word) => {
    const [, host = '', port] = hostAndPort.exec(word.replace(/[.:]$/, '')) ?? [];
    const service = serviceNamed(view, namespace, host.replace(/^[^.]+-\d+\./, ''));
    const isAddress =
      (port !== undefined || host.includes('.')) && service && view.find('Service', service.namespace, service.name);
    return isAddress ? { host, port: Number(port) || undefined } : [];
  });
}

/** The Service that a host name stands for in a pod of the namespace. Undefined for names outside the cluster. */
export function serviceNamed(
  view: ClusterView,
  home: string,
  name: string,
): { namespace: string; name: string } | undefined {
  const labels = name.split('.');
  const [first = '', second = ''] = labels;
  const svc = labels.indexOf('svc');
  if (svc >= 2) return { namespace: labels[svc - 1] ?? '', name: labels[svc - 2] ?? '' };
  if (labels.length === 1) return name === 'localhost' ? undefined : { namespace: home, name };
  const isNamespace = view.find('Namespace', '', second) !== undefined || view.within('Service', second).length > 0;
  return labels.length === 2 && isNamespace ? { namespace: second, name: first } : undefined;
}

/** The existing Service that a host name or a cluster IP stands for. */
export function serviceAt(view: ClusterView, home: string, host: string): Of<'Service'> | undefined {
  const named = serviceNamed(view, home, host);
  return named
    ? view.find('Service', named.namespace, named.name)
    : view.all('Service').find(({ spec }) => spec?.clusterIP === host);
}
