import { type Resource, resources, toPeerNode } from '#api';
import { type ObjectClient } from '#client';
import { type InformerDump, objectDigest } from '#controller';
import { type KubernetesObject } from '#machinery';
import { apiDigests } from '../../tools/api-digests';
import { eventually } from '../../tools/eventually';

interface ClusterWithInformers {
  /** By name. */
  readonly processes: ReadonlyMap<string, unknown>;
  informers(process: string): Promise<Readonly<Record<string, InformerDump>>>;
}

/** Processes without informers. */
const WITHOUT = /^(nats|store(-\d+)?|load-balancer|gateway-\d+)$/;

/**
 * Checks that every informer of every process agrees with the API, object by object. The bus only carries the metadata of Secrets, so these are
 * compared by resourceVersion. So are the objects of which a process keeps only some fields.
 * @returns the number of compared informers
 */
export async function informersAgree(cluster: ClusterWithInformers, api: ObjectClient): Promise<number> {
  const names = [...cluster.processes.keys()].filter((name) => !WITHOUT.test(name));
  const keys = new Set<string>();
  for (const name of names) for (const key of Object.keys(await cluster.informers(name))) keys.add(key);
  let compared = 0;
  for (const key of keys) {
    const { resource, fieldSelector } = parse(key);
    const isSecret = resource.plural === resources.secrets.plural;
    // Leases change all the time, so repeat until all informers agree.
    compared += await eventually(async () => {
      const dumps = await Promise.all(names.map((name) => cluster.informers(name)));
      const truth = await apiDigests(api, resource, fieldSelector === '' ? {} : { fieldSelector });
      const held = dumps.flatMap((dump, index) => {
        const found = dump[key];
        return found === undefined ? [] : [{ name: names[index], ...found }];
      });
      for (const { name, objects, view } of held) {
        if (view !== undefined) {
          expect({ name, view, objects }).toEqual({ name, view, objects: await peerDigests(api, objects) });
          continue;
        }
        const hasDigests = !isSecret && Object.values(objects).every(({ digest }) => digest !== undefined);
        const said = { name, key, objects: hasDigests ? objects : versions(objects) };
        expect(said).toEqual({ name, key, objects: hasDigests ? truth : versions(truth) });
      }
      return held.length;
    }, 30_000);
  }
  return compared;
}

/** A trimmed Node keeps its resourceVersion until a field of the view changes, so the digests use the versions that are held. */
async function peerDigests(api: ObjectClient, held: InformerDump['objects']): Promise<InformerDump['objects']> {
  const { items } = await api.list(resources.nodes);
  return Object.fromEntries(
    items.map((node) => {
      const name = node.metadata?.name ?? '';
      const resourceVersion = held[name]?.resourceVersion ?? '';
      const peer = toPeerNode({
        ...node,
        apiVersion: 'v1',
        kind: 'Node',
        metadata: { ...node.metadata, resourceVersion },
      });
      return [name, { resourceVersion, digest: objectDigest(peer) }];
    }),
  );
}

function versions(objects: Readonly<Record<string, { readonly resourceVersion: string }>>): Record<string, string> {
  return Object.fromEntries(Object.entries(objects).map(([key, { resourceVersion }]) => [key, resourceVersion]));
}

/** `plural[.group][?selector]`, as `/debug/informers` names them. */
function parse(key: string): { resource: Resource<KubernetesObject>; fieldSelector: string } {
  const [name = '', fieldSelector = ''] = key.split(/\?(.*)/s);
  const all = Object.values(resources) as unknown as Resource<KubernetesObject>[];
  const resource = all.find(({ group, plural }) => name === (group === '' ? plural : `${plural}.${group}`));
  if (resource === undefined) throw new Error(`no resource ${name}`);
  return { resource, fieldSelector };
}
