import { type Evidence, type ProblemId } from '../problem';
import { type ClusterView } from '../cluster-view';
import { problem, quote, type RuleResult } from '../finding';
import { pathsInLine, resolvePath } from '../logged-paths';
import { networkFailureIn } from '../network-failures';
import { countOomKills } from '../observations';
import { wordsOf } from '../settings';
import { type ContainerInPod } from './container-in-pod';
import { absolutePathsIn, hasFileExtension, missingFile, missingImport, mountOf, mountProblem } from './mounts';
import { apiAccessProblem } from './rbac';
import { invalidVariableProblem, loginProblem, missingVariableProblem, serviceLinkProblem } from './variables';

const linesShown = 3;
/** An error further from the end of a log is probably not why the process ended. */
const linesSearched = 12;

/** The line with which a runtime begins its report of a fatal error. A stack trace follows it. */
const headline =
  /^(Uncaught |Exception in thread .*|Caused by: )?[\w.]*(Error|Exception)\b|^(FATAL|panic:|fatal error:)/;
const errorWord = /\b(error|fatal|emerg|panic|exception|invalid|cannot|can't|failed|denied)\b/i;
const stackFrame = /^\s+(at |\d+: 0x|\/\S+\.go:\d+)/;
/** A program goes on after such a line. */
const remark = /\[(warn(ing)?|notice|info)\]|\b(warn(ing)?|info|hint):|level=(warn|info)/i;
/** The program says that it has dealt with the failure. */
const handled = /\b(using (the )?defaults?|falling back|skipping|ignoring|continuing)\b/i;
/** A line of an access log. Its words come from a client, or describe the response to a client. */
const servedRequest = /"[A-Z]+ \/\S* HTTP\/[\d.]+" \d{3}\b/;
/** A mistake in the program's code. A file or module that the program has missed before was optional. */
const codeError = /^(Uncaught )?(Type|Reference|Syntax|Range|Name|Index|ZeroDivision)Error\b|index out of range/;
const missingModule =
  /No module named|cannot load such file|Can't locate \S+ in @INC|Module not found: |loading shared lib|cannot open shared object|ClassNotFound|NoClassDefFoundError: \S+$|Could not find or load main class|no required module provides|Cannot find module .* imported from/;
/** Refusals by a server or by a packet filter, in the words of a file system. */
const remoteDenial =
  /publickey|denied (for|to) \w+|rpc error|\b(status|code|HTTP)\W{0,3}40[13]\b|^\s*\* permission denied|\bconnect EACCES [\d:]|\bdial (tcp|udp)/i;
/** Container runtimes print this if the kernel cannot run a file that they have found. */
export const missingInterpreter =
  /(^|: )exec [^\s:]+: no such file|exec user process caused:? "?no such file|missing dynamic library/;
const firstUnprivilegedPort = 1024;

type LogRule = (line: string, subject: ContainerInPod, view: ClusterView) => RuleResult | undefined;

/** A rule for a cause that the line alone proves. @param lookalike lines that have the same words for another failure */
function onLine(id: ProblemId, pattern: RegExp, lookalike?: RegExp): LogRule {
  return (line, { container, field }) =>
    pattern.test(line) && !lookalike?.test(line) ? { id, params: { container: container.name }, field } : undefined;
}

/** The first rule that matches a line counts. */
const logRules: readonly LogRule[] = [
  (line, { container, field }) =>
    /exec format error/i.test(line)
      ? problem('image-wrong-platform', { image: container.image ?? '' }, { field: [...field, 'image'] })
      : undefined,
  apiAccessProblem,
  readOnlyProblem,
  onLine(
    'writes-to-replica',
    /READONLY You can't write|in a read-only transaction|--(super-)?read-only option|NotWritablePrimary/,
  ),
  childMemoryProblem,
  onLine('socket-file-exists', /(\bunix[: ]|\.sock\b).*address (already )?in use|EADDRINUSE.* \/\S+$/i),
  onLine('port-in-use', /address (already )?in use|EADDRINUSE/i, /mail address/i),
  onLine('heap-exhausted', /JavaScript heap out of memory|OutOfMemoryError: (Java heap|GC overhead)/),
  onLine(
    'disk-full',
    /no space left on device|ENOSPC|disk quota exceeded/i,
    /inotify|file watchers|shared memory segment/i,
  ),
  onLine('refuses-root', /"root" execution of|can ?not (be )?run .{0,20}as root|must not be run as root/i),
  onLine('data-directory-not-empty', /exists but is not empty|data directory has files in it/),
  onLine('data-directory-owner', /has (wrong ownership|invalid permissions|group or world access)/),
  onLine('data-version-mismatch', /database files are incompatible|Can't handle RDB format version/),
  onLine(
    'data-directory-locked',
    /lock file .* already exists|Unable to lock|(obtain|acquire) .{0,20}lock|DBPathInUse|\bf?lock\b.*temporarily unavailable/i,
    /\b(relation|row|advisory|migrations?|change ?log|lease|leader|redis|distributed)\b|permission denied/i,
  ),
  onLine(
    'server-untrusted',
    /x509: certificate|certificate.verify.failed|self.signed.cert|unable to (verify the first|get local issuer) cert|PKIX path/i,
    /\b(generat|creat|us)(ed|ing) (a |new |the )*self.signed/i,
  ),
  onLine(
    'protocol-mismatch',
    /wrong.version.number|HTTP response to HTTPS client|server does not support SSL|HTTP request (was sent )?to (an )?HTTPS/i,
  ),
  loginProblem,
  onLine('database-missing', /database "[^"]+" does not exist|Unknown database '/),
  onLine('table-missing', /relation "[^"]+" does not exist|Table '[^']+' doesn't exist|no such table/),
  permissionProblem,
  onLine('interpreter-missing', missingInterpreter),
  mountProblem,
  serviceLinkProblem,
  missingVariableProblem,
  onLine('module-missing', missingImport),
  onLine('module-missing', missingModule),
  missingFileProblem,
  invalidVariableProblem,
  onLine(
    'arguments-invalid',
    /(unknown|unrecognized|invalid|illegal|bad) (option|flag|command|shorthand|arguments?[: ])|flag provided but not defined|requires an argument|^usage: /i,
    /\bERR unknown|EINVAL|Errno 22|os error 22|foreach\(\)/,
  ),
  onLine(
    'configuration-invalid',
    /\[emerg\].* in \S+:\d+|no "events" section|FATAL CONFIG FILE ERROR|Bad directive|configuration file .*(contains errors|test failed)|(unrecognized configuration|invalid value for) parameter|yaml: (line|unmarshal)|yaml\.\w+\.\w+Error|YAMLException|(error|failed|unable) (to )?(pars|load)\w* (the )?config|invalid config/i,
  ),
];

/** With cgroups v1 the kernel kills single processes, and the container's status does not show it. */
function childMemoryProblem(line: string, subject: ContainerInPod, view: ClusterView): RuleResult | undefined {
  const { container, field } = subject;
  const limit = container.resources?.limits?.['memory'];
  if (limit === undefined || !/SIGKILL|\bsignal 9\b|\bkilled\b/i.test(line)) return undefined;
  const kills = countOomKills(view, subject);
  if (kills === 0) return undefined;
  const details = {
    field: [...field, 'resources', 'limits', 'memory'],
    evidence: quote('status', `OOM kills in its cgroup: ${kills}`),
  };
  return problem('child-out-of-memory', { container: container.name, limit }, details);
}

function readOnlyProblem(line: string, { container, workload, field }: ContainerInPod): RuleResult | undefined {
  if (!/read-only file system|EROFS/i.test(line)) return undefined;
  const mount = absolutePathsIn(line, container)
    .map((path) => mountOf(container, path))
    .find(Boolean);
  const { configMap, secret } = workload.spec.volumes?.find(({ name }) => name === mount?.name) ?? {};
  const source = configMap ? `ConfigMap ${configMap.name}` : secret && `Secret ${secret.secretName}`;
  const evidence = quote('spec', source && `${mount?.mountPath} is a mount of ${source}, which is always read-only`);
  return problem('read-only-filesystem', { container: container.name }, { field, evidence });
}

function permissionProblem(line: string, subject: ContainerInPod): RuleResult | undefined {
  const container = subject.container.name;
  if (!/permission denied|EACCES|operation not permitted/i.test(line) || remoteDenial.test(line)) return undefined;
  if (/\b(bind|listen)\b/i.test(line) && pathsInLine(line).length === 0) {
    const port = Number([...line.matchAll(/(?::|\bport |', )(\d+)\b/g)].at(-1)?.[1] ?? 0);
    return port < firstUnprivilegedPort ? problem('privileged-port', { container }) : undefined;
  }
  const isPrivilegedCall = /\b(chown|setuid|setgid|setgroups|initgroups|setresuid|switching to)\b|changing ownership/i;
  if (isPrivilegedCall.test(line) && subject.container.securityContext?.capabilities?.drop?.length)
    return problem(
      'capability-dropped',
      { container },
      { field: [...subject.field, 'securityContext', 'capabilities'] },
    );
  const mount = deniedPaths(line, subject)
    .map((path) => mountOf(subject.container, path))
    .find(Boolean);
  if (mount === undefined) return problem('file-permission-denied', { container });
  return problem('volume-permission-denied', { container, path: mount.mountPath }, { field: ['securityContext'] });
}

/** If a line does not say where the file is, it is probably in a directory that the program was given. */
function deniedPaths(line: string, { container }: ContainerInPod): string[] {
  const named = absolutePathsIn(line, container);
  // System calls without a file fail with "operation not permitted", too.
  if (named.length > 0 || !/permission denied|EACCES/i.test(line)) return named;
  const given = [container.workingDir ?? '', ...wordsOf(container).slice(1)].flatMap((word) => word.split(/[\s=]/));
  return given.flatMap((word) => resolvePath(word, undefined) ?? []).filter((path) => !hasFileExtension(path));
}

function missingFileProblem(line: string, { container, pod, field }: ContainerInPod): RuleResult | undefined {
  const [path] = missingFile.test(line) ? pathsInLine(line) : [];
  if (path === undefined || line.includes('.s.PGSQL')) return undefined;
  const hasToken = (pod.spec?.volumes ?? []).some(({ name }) => name.startsWith('kube-api-access'));
  if (path.includes('kubernetes.io/serviceaccount') && !hasToken)
    return problem('token-not-mounted', { container: container.name }, { field: ['automountServiceAccountToken'] });
  const mounts = (container.volumeMounts ?? []).filter(({ name }) => !name.startsWith('kube-api-access'));
  const evidence = quote('spec', ...mounts.map(({ name, mountPath }) => `volume ${name} is mounted at ${mountPath}`));
  const details = { field: mounts.length > 0 ? [...field, 'volumeMounts'] : field, evidence };
  return problem('file-missing', { container: container.name, path }, details);
}

export interface LoggedProblem {
  readonly found: RuleResult;
  readonly line: string;
}

/** The last line that shows a known cause. Undefined if a later line names a host that cannot be reached. */
export function problemInLog(
  view: ClusterView,
  lines: readonly string[],
  subject: ContainerInPod,
): LoggedProblem | undefined {
  const ofDocker = lines.findLast((line) => /\b127\.0\.0\.11\b/.test(line) && networkFailureIn([line]));
  if (ofDocker !== undefined)
    return { found: problem('docker-resolver', { container: subject.container.name }), line: ofDocker };
  const lastCodeError = lines.findLastIndex((line) => codeError.test(line));
  for (const [index, line] of [...lines.entries()].toReversed()) {
    if (handled.test(line) || servedRequest.test(line)) continue;
    if (remark.test(line) && !/\b(error|fatal|bind)\b/i.test(line)) continue;
    if (networkFailureIn([line])?.address !== undefined) return undefined;
    const plain = line.replace(/.*directory index of "([^"]+)" is forbidden.*/, '$1index.html: no such file');
    const found = logRules.map((rule) => rule(plain, subject, view)).find(Boolean);
    const wasOptional = index < lastCodeError && (missingFile.test(line) || missingModule.test(line));
    if (found !== undefined && !wasOptional) return { found, line };
  }
  return undefined;
}

/** The line that most likely says why a process has ended. */
export function decisiveLine(lines: readonly string[]): string | undefined {
  return (
    lines.findLast((line) => headline.test(line)) ??
    lines.findLast((line) => errorWord.test(line) && !stackFrame.test(line) && !remark.test(line))
  );
}

/** The last lines of a log, and the line that explains a problem if that is an earlier one. */
export function logEvidence(lines: readonly string[], explaining?: string): Evidence[] {
  const last = lines.slice(-linesShown);
  return quote('log', ...(explaining === undefined || last.includes(explaining) ? [] : [explaining]), ...last);
}

/** Node.js and Python quote the code that failed, which may have the text of any other error. */
function isSourceCode(line: string, above = '', below = ''): boolean {
  const isAfterLocation = /^(\[eval\]|\/\S+\.[cm]?js):\d+$/.test(above) && /^\s*\^+$/.test(below);
  return isAfterLocation || (/^\s+File ".*", line \d+/.test(above) && line.startsWith('    '));
}

/** The end of a log. If a stack trace or a usage text fills it, the error above comes first. */
export function lastWords(whole: readonly string[]): readonly string[] {
  const log = whole.filter((line, index) => !isSourceCode(line, whole[index - 1], whole[index + 1]));
  const last = log.slice(-linesSearched);
  const usage = log.findIndex((line) => /^usage\b/i.test(line));
  if (usage >= 0 && usage < log.length - linesSearched) return [...log.slice(0, usage + 1), ...log.slice(-linesShown)];
  const error = log.findLast((line) => headline.test(line));
  const isTrace = last.some((line) => stackFrame.test(line));
  return error !== undefined && isTrace && !last.includes(error) ? [error, ...last] : last;
}
