import { ComposeError, type Position, positionOf, type Note, throwAll } from '../problems';
import { containersOf, dependenciesOf, networkOwnerOf, networksOf, pathOf, type Project, replicasOf } from '../project';
import { type ComposeFile, fileShape, type Service } from './keys';
import { type Limitation, type Shape, suggestion } from './shapes';

const MAX_DEPENDENCY_CHAIN = 100;

/** Checks what the selected services refer to, and keys that exclude each other. @throws ComposeError */
export function checkProject(project: Project, missing: ComposeError[]): void {
  for (const kind of ['services', 'networks', 'volumes', 'configs', 'secrets'] as const) {
    const invalid = Object.keys(project[kind]).find((key) => !/^[\w.-]+$/.test(key));
    if (invalid === undefined) continue;
    const message = `${kind}: "${invalid}" is no valid name; use letters, digits, ".", "_" and "-"`;
    throw new ComposeError(positionOf(project[kind][invalid]), message);
  }
  for (const name of project.selected) {
    const service = project.services[name] ?? {};
    checkReferences(project, name, service, missing);
    for (const [key, problem] of contradictionsOf(service, project))
      throw new ComposeError(positionOf(service, key), `${pathOf(project, name)}: ${problem}`);
  }
}

function checkReferences(project: Project, name: string, service: Service, missing: ComposeError[]): void {
  const check = (kind: 'networks' | 'volumes' | 'configs' | 'secrets', key: string, position?: Position): void => {
    const known = Object.keys(project[kind]);
    if (known.includes(key)) return;
    const hint = suggestion(key, known) || `; add it under the top-level key "${kind}"`;
    missing.push(new ComposeError(position, `${pathOf(project, name)}.${kind}: ${key} is not defined${hint}`));
  };
  for (const key of networksOf(service)) check('networks', key, positionOf(service.networks, key));
  for (const { volumes = [], configs = [], secrets = [] } of containersOf(service)) {
    for (const mount of volumes)
      if (mount.type === 'volume' && mount.source) check('volumes', mount.source, positionOf(mount));
    for (const config of configs) check('configs', config.source, positionOf(config));
    for (const secret of secrets) check('secrets', secret.source, positionOf(secret));
  }
  for (const secret of service.build?.secrets ?? []) check('secrets', secret.source, positionOf(secret));
}

function* contradictionsOf(service: Service, { services }: Project): Generator<[keyof Service | '', string]> {
  const { build, deploy, scale, healthcheck, triggers } = service;
  if (triggers !== undefined && triggers.manual === undefined && !triggers.schedule?.length)
    yield ['triggers', 'a job needs triggers: a schedule, or manual: true'];
  const job = Object.keys(dependenciesOf(service)).find((other) => services[other]?.triggers !== undefined);
  if (triggers === undefined && job !== undefined)
    yield [
      'depends_on',
      `a service cannot depend on the job ${job}; make that a service, and wait for service_completed_successfully`,
    ];
  if (!service.image && build === undefined && service.provider === undefined) yield ['', 'it needs image or build'];
  if (build?.dockerfile && build.dockerfile_inline)
    yield ['build', 'dockerfile and dockerfile_inline exclude each other'];
  if (service.network_mode && Object.keys(service.networks ?? {}).length > 0)
    yield ['network_mode', 'network_mode and networks exclude each other'];
  if (scale !== undefined && scale !== (deploy?.replicas ?? scale)) yield ['scale', 'scale and deploy.replicas differ'];
  if (service.container_name && replicasOf(service) > 1)
    yield ['container_name', 'several replicas cannot have one container_name'];
  if (!['CMD', 'CMD-SHELL', 'NONE'].includes(healthcheck?.test?.[0] ?? 'NONE'))
    yield ['healthcheck', 'healthcheck.test must start with CMD, CMD-SHELL or NONE'];
}

/**
 * The services to run, with those that they depend on, in an order in which they can start.
 * @param named the services on the command line; none means all of the active profiles
 * @throws ComposeError
 */
export function selectServices(
  services: Project['services'],
  named: readonly string[],
  profiles: readonly string[],
  note: Note,
): string[] {
  const known = Object.keys(services);
  const unknown = named.find((name) => !known.includes(name));
  if (unknown !== undefined)
    throw new ComposeError(undefined, `no such service: ${unknown}${suggestion(unknown, known)}`);
  const active = new Set([...profiles, ...named.flatMap((name) => services[name]?.profiles ?? [])]);
  const enabled = known.filter((name) => {
    const own = services[name]?.profiles ?? [];
    return own.length === 0 || active.has('*') || own.some((profile) => active.has(profile));
  });
  const order = new Set<string>();
  const visit = (name: string, path: readonly string[]): void => {
    if (order.has(name)) return;
    const service = services[name] ?? {};
    if (path.length > MAX_DEPENDENCY_CHAIN)
      throw new ComposeError(
        positionOf(service),
        `dependencies are nested more than ${MAX_DEPENDENCY_CHAIN} levels deep`,
      );
    for (const [other, { required = true }] of Object.entries(dependenciesOf(service))) {
      const position = positionOf(service.depends_on, other) ?? positionOf(service);
      if (path.includes(other))
        throw new ComposeError(position, `services depend on each other: ${[...path, other].join(' -> ')}`);
      const problem = `${pathOf({ services }, name)} depends on ${other}, ${whyDisabled(other, known)}`;
      if (enabled.includes(other)) visit(other, [...path, other]);
      else if (required || !known.includes(other)) throw new ComposeError(position, problem);
      else note(position, problem);
    }
    order.add(name);
  };
  for (const name of named.length > 0 ? named : enabled) visit(name, [name]);
  // Services that share a network share a pod, and a pod without some of them would remove those.
  for (const name of order)
    for (const other of enabled) if (networkOwnerOf(services, other) === name) visit(other, [other]);
  return [...order];
}

function whyDisabled(name: string, known: readonly string[]): string {
  return known.includes(name) ? 'whose profile is not active' : `which is not defined${suggestion(name, known)}`;
}

/** A key of a file that asks for something that Nestor does not do. */
export interface LimitedKey {
  readonly severity: Limitation['severity'];
  readonly position: Position | undefined;
  readonly message: string;
}

export function findLimitedKeys(file: ComposeFile): LimitedKey[] {
  const found: LimitedKey[] = [];
  const visit = (value: unknown, shape: Shape<unknown>, path: string, outer?: Position): void => {
    if (typeof value !== 'object' || value === null) return;
    for (const [key, inner] of Object.entries(value)) {
      const innerShape = shape.fields?.[key] ?? shape.item;
      if (inner === undefined || innerShape === undefined) continue;
      const innerPath = Array.isArray(value) ? path : `${path}.${key}`;
      const { limitation } = innerShape;
      // The short syntax yields keys that are not written anywhere.
      const position = positionOf(value, key) ?? outer;
      if (limitation === undefined) visit(inner, innerShape, innerPath, position);
      if (limitation === undefined || asksForNothing(inner, limitation)) continue;
      const { severity, reason } = limitation;
      const verdict = severity === 'note' ? 'has no effect' : 'is not supported';
      found.push({ severity, position, message: `${innerPath.slice(1)} ${verdict}: ${reason}` });
    }
  };
  visit(file, fileShape, '');
  return found;
}

/** Reports the notes and errors of the table of keys. The converter reports `hardening`, because it knows the cluster. @throws ComposeError */
export function reportLimitations(file: ComposeFile, note: Note): void {
  const { note: notes = [], error: errors = [] } = Object.groupBy(findLimitedKeys(file), ({ severity }) => severity);
  for (const { position, message } of notes) note(position, message);
  throwAll(errors.map(({ position, message }) => new ComposeError(position, message)));
}

function asksForNothing(value: unknown, { fulfilled }: Limitation): boolean {
  if (Array.isArray(value)) return value.length === 0;
  // A number is text if it has quotes, or comes from a variable.
  return fulfilled.some((one) => one === value || String(one) === value);
}
