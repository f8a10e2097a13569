import { type DeepReadonly, isConditionTrue } from '#machinery';
import {
  type CustomResourceDefinition,
  type CustomResourceDefinitionVersion,
  type CustomResourceSubresources,
} from './generated/types';
import { type ResourceDefinition, type SubresourceDefinition, type Verb, storageVersionHash } from './resource';

/** In upstream's order, which shows in discovery. */
const verbs: readonly Verb[] = ['delete', 'deletecollection', 'get', 'list', 'patch', 'create', 'update', 'watch'];
const modify: readonly Verb[] = ['get', 'patch', 'update'];

/** The resources that a CustomResourceDefinition defines, one for each served version. None until it is established. */
export function customResources(definition: DeepReadonly<CustomResourceDefinition>): readonly ResourceDefinition[] {
  const { spec, status } = definition;
  const isEstablished = isConditionTrue(status, 'Established');
  const names = status?.acceptedNames;
  if (isEstablished !== true || names === undefined) return [];
  const { plural, singular = '', kind, listKind = `${kind}List`, shortNames = [], categories = [] } = names;
  const stored = storedVersion(definition);
  return spec.versions
    .filter(({ served }) => served)
    .map(({ name: version, subresources }) => ({
      group: spec.group,
      version,
      kind,
      plural,
      singular,
      shortNames,
      categories,
      namespaced: spec.scope === 'Namespaced',
      verbs,
      subresources: subresourcesOf(kind, subresources),
      storageVersionHash: storageVersionHash(spec.group, stored.name, kind),
      listKind,
    }));
}

/** The version in which the objects of a definition are stored. */
export function storedVersion({
  spec,
}: DeepReadonly<CustomResourceDefinition>): DeepReadonly<CustomResourceDefinitionVersion> {
  const stored = spec.versions.find(({ storage }) => storage);
  if (stored === undefined) throw new TypeError(`${spec.names.plural}.${spec.group} has no storage version`);
  return stored;
}

function subresourcesOf(
  kind: string,
  { status, scale }: DeepReadonly<CustomResourceSubresources> = {},
): readonly SubresourceDefinition[] {
  return [
    ...(status === undefined ? [] : [{ name: 'status', kind, verbs: modify }]),
    ...(scale === undefined
      ? []
      : [{ name: 'scale', kind: 'Scale', group: 'autoscaling', version: 'v1', verbs: modify }]),
  ];
}
