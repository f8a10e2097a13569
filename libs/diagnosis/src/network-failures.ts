import { type Address, hostPattern as host } from './addresses';

export interface NetworkFailure {
  readonly isLookup: boolean;
  /** Absent if the log does not say which host failed. */
  readonly address?: Address;
  readonly line: string;
}

/** How resolvers and common runtimes report a name that does not exist. */
const lookupFailures = [
  `bad address '${host}`,
  `lookup ${host}(?: on \\S+)?: `,
  `(?:ENOTFOUND|EAI_AGAIN) ${host}`,
  `(?:[Cc]ould not|[Cc]an't|[Uu]nable to|[Ff]ailed to) (?:resolve|translate|find(?= host))(?: host(?: name| address)?)?:? ['"‘]?${host}(?=['"’:]|$)`,
  `(?:server can't find|\\*\\*\\* Can't find) ${host}`,
  `host not found in (?:upstream|resolver) "${host}`,
  `${host} could not be resolved`,
  `UnknownHostException: ${host}`,
  `Unknown (?:MySQL )?server host '${host}`,
].map((pattern) => new RegExp(pattern));
/** Bundlers and package managers "resolve" modules. */
const moduleLookup = /Module not found|\[ERROR\] Could not resolve "|resolve '[^']+' in '|\bnpm (ERR!|error) Could not/;
/** The place of an error in the code, which looks like a host and a port. */
const sourceLocation = /[\w-]+\.([cm]?js|ts|go|py|rb|rs|java|php):\d+/g;
const anyLookupFailure = /name resolution|Name or service not known|Name does not resolve|no servers could be reached/;
const connectionFailure =
  /refused|timed? ?out|unreachable|EHOSTUNREACH|no route|(cannot|can't|could not|unable to|failed to) (connect|reach)|waiting (for|on)|no response|fetch failed|connection (error|failed)|unavailable|not (yet )?(ready|reachable|available|up)\b/i;

const hostOrIp = `([a-z][a-z0-9.-]*|\\d+(?:\\.\\d+){3}|::1)`;
/** How libpq, curl, Python's urllib3 and most others name the host and the port. */
const loggedAddresses = [
  `server at "${hostOrIp}"(?: \\(\\S+\\))?, port (\\d+)`,
  `connect to ${hostOrIp} port (\\d+)`,
  `host='${hostOrIp}', port=(\\d+)`,
  `(?:^|\\b(?:at|to|for|tcp|reach|ECONNREFUSED|ETIMEDOUT|EHOSTUNREACH) |//|@)${hostOrIp}:(\\d{2,5})\\b`,
].map((pattern) => new RegExp(pattern));
/** Without a host, PostgreSQL's clients try the socket of a local server. */
const localSocket = /on socket "\S*\.s\.PGSQL\.(\d+)" failed/;

function failureInLine(line: string): NetworkFailure | undefined {
  if (moduleLookup.test(line)) return undefined;
  const unknown = lookupFailures.map((pattern) => pattern.exec(line)?.[1]).find(Boolean);
  if (unknown !== undefined) return { isLookup: true, address: { host: unknown }, line };
  const socketPort = localSocket.exec(line)?.[1];
  if (socketPort !== undefined)
    return { isLookup: false, address: { host: 'localhost', port: Number(socketPort) }, line };
  const isLookup = anyLookupFailure.test(line);
  if (!isLookup && !connectionFailure.test(line)) return undefined;
  const message = line.replaceAll(sourceLocation, '');
  const [, name, port] = loggedAddresses.map((pattern) => pattern.exec(message)).find(Boolean) ?? [];
  return { isLookup, address: name === undefined ? undefined : { host: name, port: Number(port) }, line };
}

/** The last failure to resolve or reach a host that a log reports. One that names the host is preferred. */
export function networkFailureIn(lines: readonly string[]): NetworkFailure | undefined {
  // nslookup reports a name once for each search domain. The attempt below `svc` shows the name as it was asked.
  for (const line of lines.toReversed()) {
    const asked = /can't find ([a-z][a-z0-9-]*)\.svc\./.exec(line)?.[1];
    if (asked !== undefined) return { isLookup: true, address: { host: asked }, line };
  }
  const failures = lines.flatMap((line) => failureInLine(line) ?? []);
  return failures.findLast(({ address }) => address !== undefined) ?? failures.at(-1);
}

const success =
  /\b(connected|succe\w+|ready to|listening on|started|synced|recovered|done|processed)\b|\bok\b|" 20\d /i;

/** The end of a log, after the last sign that the program works. */
export function linesSinceSuccess(log: readonly string[]): readonly string[] {
  return log.slice(log.findLastIndex((line) => success.test(line) && !networkFailureIn([line])) + 1);
}
