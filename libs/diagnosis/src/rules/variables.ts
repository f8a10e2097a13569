import { type ClusterView, nameOf } from '../cluster-view';
import { problem, quote, type RuleResult } from '../finding';
import { nearName } from '../near-names';
import { hasNoClusterIp } from '../ports';
import { variablesOf, wordsOf } from '../settings';
import { lineBreakMark } from '../snapshot';
import { type ContainerInPod } from './container-in-pod';

/** A Service `redis` gives its neighbours `REDIS_PORT=tcp://10.96.0.5:6379`, where programs expect a number. */
export function serviceLinkProblem(line: string, subject: ContainerInPod, view: ClusterView): RuleResult | undefined {
  const { workload, container } = subject;
  const ip = /tcp:\/\/([\d.]+):\d+/.exec(line)?.[1];
  const isAboutNumber = /\b(int|integer|number|NaN|Atoi|parse\w*)\b|NumberFormat|invalid (port|value)/i.test(line);
  const isAboutPort = ip === undefined && /ERR_SOCKET_BAD_PORT|\bports? (must|should) be/i.test(line);
  if (!((ip !== undefined && isAboutNumber) || isAboutPort) || workload.spec.enableServiceLinks === false)
    return undefined;
  const services = view.within('Service', workload.namespace).filter((each) => !hasNoClusterIp(each));
  const service = isAboutPort
    ? findLinkInUse(view, subject, services.map(nameOf))
    : services.find(({ spec }) => spec?.clusterIP === ip)?.metadata?.name;
  if (service === undefined) return undefined;
  return problem('service-link-conflict', { container: container.name, variable: linkName(service, 'PORT'), service });
}

const linkName = (service: string, suffix: string): string => `${service.toUpperCase().replaceAll('-', '_')}_${suffix}`;

/** A program probably reads REDIS_PORT if its command has that name, if it is given REDIS_HOST, or if it is called `redis` itself. */
function findLinkInUse(view: ClusterView, subject: ContainerInPod, services: readonly string[]): string | undefined {
  const names = variablesOf(view, subject).map(({ name }) => name);
  const words = wordsOf(subject.container).join(' ').split(/\W+/);
  const linked = services.filter((service) => !names.includes(linkName(service, 'PORT')));
  return (
    linked.find((service) => words.includes(linkName(service, 'PORT')) || names.includes(linkName(service, 'HOST'))) ??
    linked.find((service) => service === subject.workload.ref.name && !names.some((name) => name.endsWith('PORT')))
  );
}

const refusedLogin =
  /authentication (failed|error|required)|access denied for user|WRONGPASS|NOAUTH|invalid (password|header|credentials|api key)|unauthorized|no password supplied|role "[^"]+" does not exist|no pg_hba\.conf entry|ACCESS_REFUSED/i;

const credentialName = /PASS|PWD|TOKEN|AUTH|USER|SECRET|API_KEY/i;

export function loginProblem(line: string, subject: ContainerInPod, view: ClusterView): RuleResult | undefined {
  if (!refusedLogin.test(line)) return undefined;
  const { container, field } = subject;
  const sources = (container.env ?? []).flatMap(({ name, valueFrom }) => {
    const secret = valueFrom?.secretKeyRef;
    if (secret !== undefined) return `${name} is key ${secret.key} of Secret ${secret.name}`;
    return credentialName.test(name) ? `${name} is set in the manifest` : [];
  });
  const details = { field: [...field, 'env'], evidence: quote('spec', ...sources.slice(0, 3)) };
  const reference = findUnexpandedCredential(view, subject);
  if (reference !== undefined) return problem('variable-unexpanded', { container: container.name, reference }, details);
  return lineBreakProblem(subject, view) ?? problem('login-refused', { container: container.name }, details);
}

/** A reference to a credential that stays as it is written. Servers do not log the password that they refuse, so only the spec shows it. */
function findUnexpandedCredential(view: ClusterView, { workload, container }: ContainerInPod): string | undefined {
  const { env = [], envFrom = [] } = container;
  const variables = variablesOf(view, { workload, container });
  for (const { name: holder, value = '' } of variables) {
    // Values from a ConfigMap are never expanded.
    const index = env.findLastIndex((variable) => variable.name === holder && variable.value === value);
    const earlier =
      index < 0 ? [] : variablesOf(view, { workload, container: { ...container, env: env.slice(0, index) } });
    for (const [reference, bracket, name = ''] of value.matchAll(/(?<!\$)\$([({]?)(\w+)[)}]?/g)) {
      if (!credentialName.test(name) || (bracket === '(' && earlier.some((one) => one.name === name))) continue;
      // A name that nothing defines may be part of a password, or come from a Secret that this user cannot read.
      if (variables.some((one) => one.name === name) || (bracket === '(' && envFrom.length === 0)) return reference;
    }
  }
  return undefined;
}

/** `echo password | base64` encodes a line break, too. */
function lineBreakProblem({ workload, container, field }: ContainerInPod, view: ClusterView): RuleResult | undefined {
  const dataOf = (name = '') => view.find('Secret', workload.namespace, name)?.data ?? {};
  const used = [
    ...(container.env ?? []).flatMap(({ valueFrom }) => valueFrom?.secretKeyRef ?? []),
    ...(container.envFrom ?? []).flatMap(({ secretRef }) =>
      Object.keys(dataOf(secretRef?.name)).map((key) => ({ name: secretRef?.name, key })),
    ),
  ];
  const found = used.find(({ name, key }) => dataOf(name)[key] === lineBreakMark);
  if (found === undefined) return undefined;
  return problem('secret-line-break', { container: container.name, name: found.name ?? '', key: found.key }, { field });
}

const notSet =
  /not set|unset|required|must (be set|specify)|missing|not defined|undefined|not specified|unbound variable|KeyError|is empty|parameter null/i;
/** These are about a name in the program's code. */
const undefinedInCode = /ReferenceError|NameError|undefined (symbol|constant|reference)|properties of undefined/i;
/** A name without an underscore looks like any word in capitals, so it needs more context. */
const variableNames = [
  /\b([A-Z][A-Z0-9]*(?:_[A-Z0-9]+)+)\b/,
  /(?:KeyError: '|(?:variable|env|var):? ['"$]?)([A-Z][A-Z0-9]{2,})\b/,
  /\b(?!ERROR|FATAL)([A-Z][A-Z0-9]{2,})(?:: (?:parameter|unbound)| (?:is )?(?:not set|required)| must be set)/,
];

export function missingVariableProblem(
  line: string,
  subject: ContainerInPod,
  view: ClusterView,
): RuleResult | undefined {
  const { container, field } = subject;
  const name = notSet.test(line) ? variableNames.map((pattern) => pattern.exec(line)?.[1]).find(Boolean) : undefined;
  if (name === undefined || /^ERR_|_NOT_FOUND$/.test(name) || undefinedInCode.test(line)) return undefined;
  const variables = variablesOf(view, subject);
  if (variables.some((variable) => variable.name === name && variable.value)) return undefined;
  const similar = nearName(
    name,
    variables.map((variable) => variable.name),
  );
  const evidence = quote('spec', similar && `env: ${similar}`);
  return problem('variable-missing', { container: container.name, name }, { field: [...field, 'env'], evidence });
}

/** A line that complains about a value, and names a variable or quotes its value. */
export function invalidVariableProblem(
  line: string,
  subject: ContainerInPod,
  view: ClusterView,
): RuleResult | undefined {
  if (
    !/invalid|illegal|not a valid|must be|unsupported|unknown|bad number|NumberFormat|cannot parse|could not convert/i.test(
      line,
    )
  )
    return undefined;
  const words = new Set(line.match(/\b[A-Z][A-Z0-9_]{3,}\b/g));
  const isQuoted = (value = ''): boolean =>
    value.length > 1 && [`'${value}'`, `"${value}"`].some((text) => line.includes(text));
  const variable = variablesOf(view, subject).find(({ name, value }) => words.has(name) || isQuoted(value));
  if (variable === undefined) return undefined;
  const params = { container: subject.container.name, name: variable.name };
  return problem('variable-invalid', params, { field: [...subject.field, ...variable.field] });
}

/** A reference to a variable that has reached the program as it was written, as its log shows. */
export function unexpandedVariableProblem(
  view: ClusterView,
  subject: ContainerInPod,
  lines: readonly string[],
): RuleResult | undefined {
  const { container, field } = subject;
  const words = wordsOf(container);
  const isShell = /\b(ba|da|a)?sh$/.test(words[0] ?? '');
  const texts = [...variablesOf(view, subject).map(({ value }) => value ?? ''), ...(isShell ? [] : words)];
  const reference = texts
    .flatMap((text) => text.match(/\$(\([A-Z_]\w*\)|\{[A-Z_]\w*\}|[A-Z_]\w+)/g) ?? [])
    .find((text) => lines.some((line) => line.toUpperCase().includes(text.toUpperCase())));
  if (reference === undefined) return undefined;
  return problem('variable-unexpanded', { container: container.name, reference }, { field: [...field, 'env'] });
}
