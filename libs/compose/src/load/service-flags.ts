import { type Note } from '../problems';
import { type Service, serviceShape } from './keys';
import { parseYamlTrees } from './yaml-tree';

/** Merges keys from the command line into a service, as a later file would, but without interpolation. @throws ComposeError */
export function overrideService(service: Service, keys: object, directory: string, note: Note): Service {
  const [node] = parseYamlTrees(
    JSON.stringify(keys).replaceAll('$', () => '$$'),
    'the command line',
  );
  const given = node && serviceShape.decode(node, { directory, note, path: '', lookup: () => undefined });
  return serviceShape.merge?.(service, given ?? {}) ?? service;
}
