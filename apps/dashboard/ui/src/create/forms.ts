import { type KubernetesObject } from '../kubernetes';
import { EntryError, parseEntries } from './entries';

export type FieldId =
  | 'name'
  | 'image'
  | 'replicas'
  | 'port'
  | 'access'
  | 'environment'
  | 'entries'
  | 'secretEntries'
  | 'command'
  | 'retries'
  | 'namespace';

export type FieldKind = 'text' | 'number' | 'entries' | 'script' | 'access';

export type FormId = 'deployment' | 'job' | 'configMap' | 'secret' | 'namespace';

export type Values = Partial<Record<FieldId, string>>;

interface FormDefinition {
  fields: readonly FieldId[];
  /** Complete objects, in the order in which they are created. */
  toObjects: (values: Values) => KubernetesObject[];
}

export const fields: Record<FieldId, { kind: FieldKind; isRequired?: boolean; initial?: string }> = {
  name: { kind: 'text', isRequired: true },
  image: { kind: 'text', isRequired: true },
  replicas: { kind: 'number', isRequired: true, initial: '1' },
  port: { kind: 'number' },
  access: { kind: 'access', initial: 'ClusterIP' },
  environment: { kind: 'entries' },
  entries: { kind: 'entries' },
  secretEntries: { kind: 'entries' },
  command: { kind: 'script' },
  retries: { kind: 'number', initial: '3' },
  namespace: { kind: 'text', isRequired: true },
};

/** Nodes replace `$$` in variables and commands by `$`, which would change a password. References such as `$(NAME)` keep working. */
const keepDollars = (text: string): string => text.replaceAll(/\$\$(?!\()/g, (pair) => pair + pair);

const environmentOf = ({ environment }: Values) => {
  const variables = [...parseEntries(environment)].map(([name, value]) => ({ name, value: keepDollars(value) }));
  return variables.length > 0 ? { env: variables } : {};
};

const dataOf = (text?: string) => Object.fromEntries(parseEntries(text));

export type FieldMistake = 'missing' | 'notWhole' | 'needsPort' | EntryError;

/** What keeps the typed texts from becoming objects, in the order of the fields. */
export function checkValues(form: FormId, values: Values): Map<FieldId, FieldMistake> {
  const mistakes = new Map<FieldId, FieldMistake>();
  for (const id of forms[form].fields) {
    const mistake = checkValue(id, values);
    if (mistake !== undefined) mistakes.set(id, mistake);
  }
  return mistakes;
}

function checkValue(id: FieldId, values: Values): FieldMistake | undefined {
  const { kind, isRequired } = fields[id];
  const text = values[id] ?? '';
  if (text.trim() === '') {
    // Only a Service makes a Deployment reachable from outside, and that needs a port.
    if (id === 'port' && (values.access ?? 'ClusterIP') !== 'ClusterIP') return 'needsPort';
    return isRequired ? 'missing' : undefined;
  }
  if (kind === 'number') return /^\d{1,9}$/.test(text.trim()) ? undefined : 'notWhole';
  try {
    if (kind === 'entries') parseEntries(text);
    return undefined;
  } catch (error) {
    if (error instanceof EntryError) return error;
    throw error;
  }
}

/** The objects of a form in which `checkValues` finds nothing. Spaces around a name, an image or a number are left out. */
export function toObjects(form: FormId, values: Values): KubernetesObject[] {
  const trimmed = Object.entries(values).map(([id, text]) => [id, text.trim()] as const);
  const { environment, entries, secretEntries } = values;
  const namespace = values.namespace?.trim() || undefined;
  return forms[form].toObjects({ ...Object.fromEntries(trimmed), environment, entries, secretEntries, namespace });
}

export const forms: Record<FormId, FormDefinition> = {
  deployment: {
    fields: ['name', 'image', 'replicas', 'port', 'access', 'environment', 'namespace'],
    toObjects: (values) => {
      const { name = '', image = '', replicas = '1', port, access, namespace } = values;
      const labels = { 'app.kubernetes.io/name': name };
      const metadata = { name, namespace, labels };
      const ports = port ? { ports: [{ containerPort: Number(port) }] } : {};
      const container = { name: 'main', image, ...ports, ...environmentOf(values) };
      const spec = {
        replicas: Number(replicas),
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: { containers: [container] } },
      };
      const deployment = { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec };
      if (!port) return [deployment];
      const serviceSpec = { type: access, selector: labels, ports: [{ port: Number(port) }] };
      return [deployment, { apiVersion: 'v1', kind: 'Service', metadata, spec: serviceSpec }];
    },
  },
  job: {
    fields: ['name', 'image', 'command', 'retries', 'environment', 'namespace'],
    toObjects: (values) => {
      const { name = '', image = '', command, retries, namespace } = values;
      const container = {
        name: 'main',
        image,
        ...(command ? { command: ['sh', '-c', keepDollars(command)] } : {}),
        ...environmentOf(values),
      };
      const template = { spec: { restartPolicy: 'Never', containers: [container] } };
      const spec = { ...(retries ? { backoffLimit: Number(retries) } : {}), template };
      return [{ apiVersion: 'batch/v1', kind: 'Job', metadata: { name, namespace }, spec }];
    },
  },
  configMap: {
    fields: ['name', 'entries', 'namespace'],
    toObjects: ({ name, entries, namespace }) => [
      { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, namespace }, data: dataOf(entries) },
    ],
  },
  secret: {
    fields: ['name', 'secretEntries', 'namespace'],
    toObjects: ({ name, secretEntries, namespace }) => {
      const stringData = dataOf(secretEntries);
      return [{ apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace }, stringData }];
    },
  },
  namespace: {
    fields: ['name'],
    toObjects: ({ name }) => [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name } }],
  },
};

const paths: readonly [RegExp, FieldId][] = [
  [/\.image$/, 'image'],
  [/ontainerPort|spec\.ports/, 'port'],
  [/replicas/, 'replicas'],
  [/backoffLimit/, 'retries'],
  [/\.env\b/, 'environment'],
  [/^data\b/, 'entries'],
  [/^(data|stringData)\b/, 'secretEntries'],
  [/metadata\.namespace/, 'namespace'],
  [/metadata\.(name|labels)|matchLabels/, 'name'],
];

/** The field of a form that the API server complains about, by the path in the object. */
export const fieldOfPath = (form: FormId, path = ''): FieldId | undefined =>
  paths.find(([pattern, id]) => pattern.test(path) && forms[form].fields.includes(id))?.[1];
