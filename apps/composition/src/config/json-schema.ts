import { parsers, type Setting } from '#process';
import { components } from '../../../components';
import { isList, type Key, keys } from './keys';

/** The JSON Schema of `cluster.yaml`, for editors. */
export function clusterSchema(): object {
  const all = [...keys.values()];
  const properties = (component: string | undefined): object =>
    Object.fromEntries(all.filter((key) => key.component === component).map((key) => [key.name, schemaOf(key)]));
  const sections = components.map(({ name, description }) => [name, section(description, properties(name))] as const);
  return {
    $schema: 'http://json-schema.org/draft-07/schema#',
    title: 'cluster.yaml',
    ...section('A cluster of nestor up', {
      ...properties(undefined),
      components: section('settings of each component', Object.fromEntries(sections)),
    }),
  };
}

function section(description: string, properties: object): object {
  return { description, type: ['object', 'null'], additionalProperties: false, properties };
}

function schemaOf({ setting }: Key): object {
  const { kind, help, default: text } = setting;
  const isTyped = text !== undefined && ['bool', 'integer', 'count'].includes(kind);
  return { description: help, ...typeOf(setting), default: isTyped ? parsers[kind](text, setting) : text };
}

function typeOf(setting: Setting): object {
  const { kind, choices, bounds: [minimum, maximum] = [0, undefined] } = setting;
  const integer = { type: 'integer', minimum, maximum };
  if (isList(setting)) return { type: ['array', 'string'], items: { type: 'string' } };
  if (kind === 'integer') return integer;
  if (kind === 'count') return { anyOf: [integer, { const: 'auto' }] };
  if (kind === 'duration') return { anyOf: [{ type: 'string', pattern: '^(0|([0-9.]+[a-zµ]+)+)$' }, { const: 0 }] };
  return kind === 'bool' ? { type: 'boolean' } : { type: 'string', enum: choices };
}
