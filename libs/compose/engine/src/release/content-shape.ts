// Any editor of a namespace can write the content of a Release by hand. The API validates the manifests; this checks what the engine reads first.
import { isObject, UserError } from '#machinery';
import { isScheduled, isWorkload } from '../state/project-objects';

/** @throws UserError with the path of the first wrong field */
type Shape = (value: unknown, path: string) => void;

function holds(expected: string, isRight: (value: unknown) => boolean): Shape {
  return (value, path) => {
    if (!isRight(value))
      throw new UserError(`the content of this release is malformed: ${path} must be ${expected}; ${advice}`);
  };
}

const advice = 'create releases with nestor compose, in a version that is not newer than the servers';
const text = holds('a string', (value) => typeof value === 'string');
const seconds = holds('a number of seconds', (value) => typeof value === 'number' && value >= 0);

function optional(shape: Shape): Shape {
  return (value, path) => (value === undefined ? undefined : shape(value, path));
}

function listOf(shape: Shape): Shape {
  return (value, path) => {
    holds('a list', Array.isArray)(value, path);
    for (const [index, item] of (value as unknown[]).entries()) shape(item, `${path}[${index}]`);
  };
}

function objectOf(fields: Readonly<Record<string, Shape>>): Shape {
  return (value, path) => {
    holds('an object', isObject)(value, path);
    for (const [name, shape] of Object.entries(fields))
      shape((value as Record<string, unknown>)[name], `${path}.${name}`);
  };
}

function mapOf(shape: Shape): Shape {
  return (value, path) => {
    objectOf({})(value, path);
    for (const [name, item] of Object.entries(value as object)) shape(item, `${path}.${name}`);
  };
}

const texts = listOf(text);
const pairs = listOf(texts);
const named = objectOf({ name: text });
const optionalObjects = optional(listOf(objectOf({})));
const metadata = objectOf({ name: text, labels: optional(mapOf(text)), annotations: optional(mapOf(text)) });
const containers = listOf(objectOf({ name: text, env: optionalObjects, volumeMounts: optionalObjects }));
const podSpec = objectOf({ containers, initContainers: optional(containers), volumes: optionalObjects });
const withTemplate = objectOf({ spec: objectOf({ template: objectOf({ spec: podSpec }) }) });

const manifest: Shape = (value, path) => {
  objectOf({ kind: text, metadata })(value, path);
  const object = value as { kind: string };
  if (isWorkload(object)) withTemplate(value, path);
  if (isScheduled(object)) objectOf({ spec: objectOf({ jobTemplate: withTemplate }) })(value, path);
};

const workload: Shape = (value, path) => {
  manifest(value, path);
  withTemplate(value, path);
};

const dependencies = listOf(objectOf({ name: text, condition: text }));

const shapes = {
  files: objectOf({
    files: optional(texts),
    paths: optional(texts),
    services: listOf(objectOf({ name: text, workload, dependencies, guests: optional(listOf(named)) })),
    objects: listOf(manifest),
    scheduled: optional(listOf(named)),
    manualJobs: optional(texts),
    declared: texts,
    dependencies: mapOf(dependencies),
    pins: pairs,
    uploads: optional(pairs),
    renewedClaims: texts,
    keptOnFailure: texts,
    flags: objectOf({ named: texts }),
  }),
  restore: objectOf({ manifests: listOf(manifest), dependencies: mapOf(dependencies) }),
  variable: objectOf({
    service: text,
    name: text,
    value: holds('a string or null', (value) => value === null || typeof value === 'string'),
    salt: text,
  }),
};

/** @throws UserError unless the value has the fields of a `Content` */
export function checkContentShape(content: unknown): void {
  const type = holds(
    'files, restore or variable',
    (value) => typeof value === 'string' && Object.hasOwn(shapes, value),
  );
  objectOf({ type, flags: objectOf({ waitTimeout: seconds, accept: optional(texts) }) })(content, 'content');
  shapes[(content as { type: keyof typeof shapes }).type](content, 'content');
}
