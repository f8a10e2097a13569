import { type Evidence } from './problem';
import { type ClusterView } from './cluster-view';
import { quote } from './finding';
import { type ContainerOfWorkload, expand, mountedFiles, variablesOf, wordsOf } from './settings';

/** A sign that a container listens on a port. */
export interface Listener {
  readonly port: number;
  readonly evidence: readonly Evidence[];
}

const announcement = /\b(listening|running|serving|started)\b/i;
const secondaryListener = /metrics|admin|debug|health|pprof|inspector|upstream|proxy|connect|Unix socket/i;
const announcedPort = /(?:\b(?:on|at):? (?:port:? |\S*:)?|\bport[ =:] ?)(\d{2,5})(?![\w:%-]|[./]\d| (?:ms|[MG]i?B))/i;
/** A lower number is more likely the seconds of a time, or a count. */
const lowestPort = 80;
const loopback = `(?:127\\.0\\.0\\.1|localhost|\\[?::1\\]?)`;
const anyAddress = /0\.0\.0\.0|\[::\]|all (addresses|interfaces)/i;

/** How common servers get their port in a command. */
const portInCommand =
  /(?:\b(?:httpd|nc -l\w*|postgres) [^;&|]{0,80}?-p ?|\b(?:redis-server|uvicorn|flask) [^;&|]{0,80}?--port[ =]|--listen[ =]|--bind[ =](?=\S*:)|http\.server |\.listen\()(?:[\w.]*:)?(\d{2,5})(?![\d.])/g;
const loopbackInCommand = new RegExp(
  `(?:--bind|--listen|\\b(?:gunicorn|http\\.server|httpd|uvicorn|flask|vite|serve)\\b[^;&|]{0,80}? (?:-b|-p|--host)|listen_addresses)[ =]['"]?${loopback}(?::(\\d+))?(?![\\w,]| \\d)|\\.listen\\((\\d+), ?['"]${loopback}|Server\\(\\(['"]${loopback}['"], ?(\\d+)`,
);
const nginxListen = /(?:^|[\s{;])listen\s+(?:(\S+):)?(\d{2,5})\b[^;\n]*;/g;
/** In other files, `port` may be the port of a server to which the program connects. */
const serverFile = /(redis|valkey|postgresql)[^/]*\.conf$/;
const loopbackInFile = new RegExp(`^(?:bind|listen_addresses)[ =]+'?${loopback}(?: -?::1)?'?\\s*$`, 'm');

/** The official images that log no port. Each has the name of its program. */
const imagePorts: ReadonlyMap<string, number> = new Map([
  ['nginx', 80],
  ['httpd', 80],
  ['memcached', 11_211],
]);
const officialImage = /^(?:docker\.io\/)?(?:library\/)?([a-z]+)(?:[:@][^/]*)?$/;
const configurationPath = /^\/(etc|docker-entrypoint)|conf|^\/usr\/local\/apache2\/?$/;

/** The default port of an official image, if nothing in the container can change it. */
function imageListeners({ container }: ContainerOfWorkload): Listener[] {
  const { image = '', command: [program] = [], volumeMounts = [], lifecycle } = container;
  const name = officialImage.exec(image)?.[1] ?? '';
  const port = imagePorts.get(name);
  const isConfigured =
    (program ?? name) !== name ||
    wordsOf(container).some((word) => /[\d/$]/.test(word)) ||
    volumeMounts.some(({ mountPath }) => configurationPath.test(mountPath)) ||
    lifecycle?.postStart !== undefined;
  if (port === undefined || isConfigured) return [];
  return [{ port, evidence: quote('spec', `image ${image} listens on ${port}; containerPort does not change that`) }];
}

function announcementsIn(log: readonly string[]): string[] {
  return log.filter((line) => announcement.test(line) && !secondaryListener.test(line));
}

function commandOf(view: ClusterView, subject: ContainerOfWorkload): string {
  return expand(wordsOf(subject.container).join(' '), variablesOf(view, subject));
}

function listenersIn(text: string, pattern: RegExp, origin: string): Listener[] {
  return [...text.matchAll(pattern)].map((match) => ({
    port: Number(match.at(-1)),
    evidence: quote('spec', `${origin}: ${match[0].trim()}`),
  }));
}

/** Where a container listens according to its log or, if that does not say, according to its command, its files and its image. */
export function listenersOf(view: ClusterView, subject: ContainerOfWorkload, log: readonly string[]): Listener[] {
  const announced = announcementsIn(log).flatMap((line) => {
    const port = Number(announcedPort.exec(line)?.[1]);
    return port >= lowestPort ? { port, evidence: quote('log', line) } : [];
  });
  if (announced.length > 0) return announced;
  return [
    ...listenersIn(commandOf(view, subject), portInCommand, 'command'),
    ...mountedFiles(view, subject).flatMap(({ name, value }) =>
      listenersIn(value, serverFile.test(name) ? /^port[ =]+([1-9]\d+)/gm : nginxListen, name),
    ),
    ...imageListeners(subject),
  ];
}

/** The line that announces a UDP listener on a port, if no line has that port with another protocol or with none. */
export function udpOnlyEvidence(log: readonly string[], port: number): Evidence[] | undefined {
  const lines = log.filter((line) => new RegExp(`\\b${port}\\b`).test(line));
  const isUdpOnly = lines.every((line) => /\budp[46]?\b/i.test(line) && !/\btcp/i.test(line));
  const [line] = announcementsIn(lines);
  return isUdpOnly && line !== undefined ? quote('log', line) : undefined;
}

/** The sign that a container accepts connections on a port only from its own pod. */
export function loopbackEvidence(
  view: ClusterView,
  subject: ContainerOfWorkload & { readonly podIp?: string },
  log: readonly string[],
  port: number,
): Evidence[] | undefined {
  const { podIp } = subject;
  // Flask and Fastify print a line for each address on which they listen.
  if (log.some((line) => anyAddress.test(line) || (podIp !== undefined && line.includes(`${podIp}:${port}`))))
    return undefined;
  // Not `localhost`: many programs print it as a link although they listen on all addresses.
  const logged = new RegExp(`(?:127\\.0\\.0\\.1|\\[::1\\])(?::|"?,? port )${port}\\b`);
  const line = announcementsIn(log).find((each) => logged.test(each));
  if (line !== undefined) return quote('log', line);
  const [flag, ...ports] = loopbackInCommand.exec(commandOf(view, subject)) ?? [];
  if (flag !== undefined && Number(ports.find(Boolean) ?? port) === port) return quote('spec', `command: ${flag}`);
  const directives = mountedFiles(view, subject).flatMap(({ name, value }) => {
    const bind = serverFile.test(name) ? loopbackInFile.exec(value)?.[0] : undefined;
    if (bind !== undefined) return { text: `${name}: ${bind}`, isLoopback: true };
    return [...value.matchAll(nginxListen)]
      .filter(([, , own]) => Number(own) === port)
      .map(([text, address = '']) => ({
        text: `${name}: ${text.trim()}`,
        isLoopback: new RegExp(`^${loopback}$`).test(address),
      }));
  });
  const isLoopbackOnly = directives.length > 0 && directives.every(({ isLoopback }) => isLoopback);
  return isLoopbackOnly ? quote('spec', directives[0]?.text) : undefined;
}
