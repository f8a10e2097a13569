import { type ClusterView, nameOf } from '../cluster-view';
import { type Problem, problem, quote } from '../finding';
import { nearName } from '../near-names';
import { hasNoClusterIp } from '../ports';
import { variablesOf, wordsOf } from '../settings';
import { lineBreakMark } from '../snapshot';
import { type ContainerInPod } from './container-in-pod';

/** A Service `redis` gives its neighbours `REDIS_PORT=tcp://10.96.0.5:6379`, where programs expect a number. */
export function serviceLinkProblem(line: string, subject: ContainerInPod, view: ClusterView): Problem | undefined {
  const { workload, container } = subject;
  const ip = /tcp:\/\/([\d.]+):\d+/.exec(line)?.[1];
  const isAboutNumber = /\b(int|integer|number|NaN|Atoi|parse\w*)\b|NumberFormat|invalid (port|value)/i.test(line);
  // Without the value, the Service that has the program's own name is the suspect.
  const isAboutPort = ip === undefined && /ERR_SOCKET_BAD_PORT|\bports? (must|should) be/i.test(line);
  if (!((ip !== undefined && isAboutNumber) || isAboutPort) || workload.spec.enableServiceLinks === false)
    return undefined;
  if (isAboutPort && variablesOf(view, subject).some(({ name }) => name.endsWith('PORT'))) return undefined;
  const service = view
    .within('Service', workload.namespace)
    .find((each) =>
      isAboutPort ? nameOf(each) === workload.ref.name && !hasNoClusterIp(each) : each.spec?.clusterIP === ip,
    );
  if (service === undefined) return undefined;
  const variable = `${nameOf(service).toUpperCase().replaceAll('-', '_')}_PORT`;
  return problem('service-link-conflict', { container: container.name, variable, service: nameOf(service) });
}

const refusedLogin =
  /authentication (failed|error|required)|access denied for user|WRONGPASS|NOAUTH|invalid (password|header|credentials|api key)|unauthorized|no password supplied|role "[^"]+" does not exist|no pg_hba\.conf entry|ACCESS_REFUSED/i;

export function loginProblem(line: string, subject: ContainerInPod, view: ClusterView): Problem | undefined {
  if (!refusedLogin.test(line)) return undefined;
  const { container, field } = subject;
  const sources = (container.env ?? []).flatMap(({ name, valueFrom }) => {
    const secret = valueFrom?.secretKeyRef;
    if (secret !== undefined) return `${name} is key ${secret.key} of Secret ${secret.name}`;
    return /PASS|TOKEN|AUTH|USER/.test(name) ? `${name} is set in the manifest` : [];
  });
  const details = { field: [...field, 'env'], evidence: quote('spec', ...sources.slice(0, 3)) };
  return lineBreakProblem(subject, view) ?? problem('login-refused', { container: container.name }, details);
}

/** `echo password | base64` encodes a line break, too. */
function lineBreakProblem({ workload, container, field }: ContainerInPod, view: ClusterView): Problem | undefined {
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
/** A name without an underscore looks like any word in capitals, so it needs more context. */
const variableNames = [
  /\b([A-Z][A-Z0-9]*(?:_[A-Z0-9]+)+)\b/,
  /(?:KeyError: '|(?:variable|env|var):? ['"$]?)([A-Z][A-Z0-9]{2,})\b/,
  /\b(?!ERROR|FATAL)([A-Z][A-Z0-9]{2,})(?:: (?:parameter|unbound)| (?:is )?(?:not set|required)| must be set)/,
];

export function missingVariableProblem(line: string, subject: ContainerInPod, view: ClusterView): Problem | undefined {
  const { container, field } = subject;
  const name = notSet.test(line) ? variableNames.map((pattern) => pattern.exec(line)?.[1]).find(Boolean) : undefined;
  if (name === undefined || /^ERR_|_NOT_FOUND$/.test(name)) return undefined;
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
export function invalidVariableProblem(line: string, subject: ContainerInPod, view: ClusterView): Problem | undefined {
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
): Problem | undefined {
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
