import { isObject } from '#machinery';
import { dependenciesOf, networksOf, type Project, sourcesOf, splitJobs } from '../project';
import { fileShape, type Service } from './keys';
import { bytes, duration, fileMode, type Shape } from './shapes';

/** The selected services and what they use, as one Compose file in the long syntax. */
export function exportProject(project: Project): Record<string, unknown> {
  const entries = project.selected.map((name) => [name, withDefaults(project.services[name] ?? {}, project)] as const);
  const used = (kind: 'networks' | 'volumes' | 'configs' | 'secrets') => {
    const keys = entries.flatMap(([, service]) => {
      if (kind === 'networks') return networksOf(service);
      const ofBuild = kind === 'secrets' ? service.build?.secrets : undefined;
      return [...sourcesOf(service, kind), ...(ofBuild ?? []).map(({ source }) => source)];
    });
    const resources = Object.entries<{ readonly external: boolean }>(project[kind]).filter(([key]) =>
      keys.includes(key),
    );
    return Object.fromEntries(resources.map(([key, one]) => [key, { ...one, external: one.external || undefined }]));
  };
  const file = {
    name: project.name,
    ...splitJobs(Object.fromEntries(entries)),
    networks: used('networks'),
    volumes: used('volumes'),
    secrets: used('secrets'),
    configs: used('configs'),
  };
  const sections = Object.entries(file).filter(([key, value]) => key === 'services' || !isEmpty(value));
  return Object.fromEntries(sections.map(([key, value]) => [key, encode(value, fileShape.fields?.[key])]));
}

function withDefaults(service: Service, { directory, selected }: Project): Service {
  const { build, ports, secrets, networks } = service;
  const dependencies = Object.entries(dependenciesOf(service)).filter(([name]) => selected.includes(name));
  return {
    ...service,
    build: build && { context: directory, ...(!build.dockerfile_inline && { dockerfile: 'Dockerfile' }), ...build },
    depends_on: Object.fromEntries(
      dependencies.map(([name, one]) => [name, { condition: 'service_started', required: true, ...one }]),
    ),
    networks: Object.fromEntries(networksOf(service).map((key) => [key, networks?.[key] ?? {}])),
    ports: ports?.map((port) => ({ ...port, mode: port.mode ?? 'ingress', protocol: port.protocol ?? 'tcp' })),
    secrets: secrets?.map((secret) => ({ target: `/run/secrets/${secret.source}`, ...secret })),
  };
}

function isEmpty(value: unknown): boolean {
  return isObject(value) && Object.keys(value).length === 0;
}

/** The reverse of `Shape.decode`. */
function encode(value: unknown, shape?: Shape<unknown>): unknown {
  if (typeof value === 'string') return value.replaceAll('$', () => '$$');
  if (shape === duration) return encodeDuration(Number(value));
  if (shape === bytes) return String(value);
  if (shape === fileMode) return `0${Number(value).toString(8)}`;
  if (Array.isArray(value)) return value.map((item) => encode(item, shape?.item));
  if (!isObject(value)) return value;
  const keys = Object.keys(value).filter((key) => value[key] !== undefined && !(shape?.fields && isEmpty(value[key])));
  return Object.fromEntries(
    keys
      .sort()
      .map((key) => [key, isEmpty(value[key]) ? null : encode(value[key], shape?.fields?.[key] ?? shape?.item)]),
  );
}

/** As Go prints it: `1m30s`. */
function encodeDuration(ms: number): string {
  if (ms > 0 && ms < 1000) return `${ms}ms`;
  return `${Math.floor(ms / 3_600_000)}h${Math.floor(ms / 60_000) % 60}m${(ms % 60_000) / 1000}s`.replace(
    /^0h(0m)?/,
    '',
  );
}
