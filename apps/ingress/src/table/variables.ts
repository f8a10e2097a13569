/** The variables of nginx whose values come from the request. */
const requestVariables = [
  'args',
  'best_http_host',
  'binary_remote_addr',
  'escaped_request_uri',
  'host',
  'http_host',
  'is_args',
  'pass_access_scheme',
  'pass_port',
  'proxy_add_x_forwarded_for',
  'query_string',
  'remote_addr',
  'req_id',
  'request_id',
  'request_method',
  'request_uri',
  'scheme',
  'server_name',
  'server_port',
  'uri',
] as const;

/** The variables of ingress-nginx whose values come from the rule. */
const routeVariables = ['ingress_name', 'location_path', 'namespace', 'service_name', 'service_port'] as const;

export type RequestVariable = (typeof requestVariables)[number];
export type RouteVariables = Readonly<Record<(typeof routeVariables)[number], string>>;

const fixedNames: ReadonlySet<string> = new Set([...requestVariables, ...routeVariables]);
const reference = /\$(?:(\d)|\{(\w+)\}|(\w+))/g;

/** Replaces `$1`, `$name` and `${name}`. Names are passed in lower case. */
export function replaceVariables(template: string, valueOf: (name: string) => string): string {
  return template.replace(reference, (_, digit?: string, braced?: string, plain?: string) =>
    valueOf((digit ?? braced ?? plain ?? '').toLowerCase()),
  );
}

/** The first variable of a template that the data plane does not know. */
export function unknownVariable(template: string): string | undefined {
  const isKnown = (name: string): boolean => fixedNames.has(name) || /^(?:\d$|(?:http|cookie|arg)_\w)/.test(name);
  return [...template.matchAll(reference)]
    .map(([, digit, braced, plain]) => digit ?? braced ?? plain ?? '')
    .find((name) => !isKnown(name.toLowerCase()));
}
