import { type CSINode, resources } from '#api';
import { type ObjectClient } from '#client';
import { type DeepReadonly, ignoring } from '#machinery';

/** What a driver says about a node. */
export interface DriverInfo {
  readonly name: string;
  /** The driver's name for the node. */
  readonly nodeId: string;
  /** 0: no limit. */
  readonly maxVolumes: number;
  readonly topology: Readonly<Record<string, string>>;
}

const nodeIdAnnotation = 'csi.volume.kubernetes.io/nodeid';

/** Writes what controllers and the scheduler need to know about a driver to the Node and its CSINode. */
export async function publishDriver(client: ObjectClient, nodeName: string, driver: DriverInfo): Promise<void> {
  const { name, nodeId, maxVolumes, topology } = driver;
  if (nodeId === '') throw new Error('error adding CSI driver node info: driverNodeID must not be empty');
  const uid = await updateNode(client, nodeName, (ids) => ({ ...ids, [name]: nodeId }), topology);
  await updateCsiNode(client, nodeName, uid, (drivers) => [
    ...drivers.filter((other) => other.name !== name),
    {
      name,
      nodeID: nodeId,
      topologyKeys: Object.keys(topology).sort(),
      ...(maxVolumes > 0 ? { allocatable: { count: maxVolumes } } : {}),
    },
  ]);
}

export async function withdrawDriver(client: ObjectClient, nodeName: string, name: string): Promise<void> {
  const uid = await updateNode(client, nodeName, ({ [name]: _, ...ids }) => ids, {});
  await updateCsiNode(client, nodeName, uid, (drivers) => drivers.filter((driver) => driver.name !== name));
}

type NodeIds = Readonly<Record<string, string>>;

/** @returns the UID of the Node */
async function updateNode(
  client: ObjectClient,
  name: string,
  change: (ids: NodeIds) => NodeIds,
  topology: Readonly<Record<string, string>>,
): Promise<string> {
  const key = { namespace: '', name };
  const { metadata } = await client.get(resources.nodes, key);
  for (const [label, value] of Object.entries(topology)) {
    const existing = metadata?.labels?.[label];
    if (existing === undefined || existing === value) continue;
    const text = `driver reported "${label}":"${value}" but existing label is "${label}":"${existing}"`;
    throw new Error(`detected topology value collision: ${text}`);
  }
  const ids = change(JSON.parse(metadata?.annotations?.[nodeIdAnnotation] ?? '{}') as NodeIds);
  const annotation = Object.keys(ids).length === 0 ? null : JSON.stringify(ids);
  await client.patch(resources.nodes, key, 'merge', {
    metadata: { annotations: { [nodeIdAnnotation]: annotation }, labels: topology },
  });
  return metadata?.uid ?? '';
}

type Drivers = DeepReadonly<CSINode['spec']['drivers']>;

async function updateCsiNode(
  client: ObjectClient,
  name: string,
  uid: string,
  change: (drivers: Drivers) => Drivers,
): Promise<void> {
  const existing = await ignoring(client.get(resources.csiNodes, { namespace: '', name }), 'NotFound');
  const node: DeepReadonly<CSINode> = existing ?? {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'CSINode',
    metadata: { name, ownerReferences: [{ apiVersion: 'v1', kind: 'Node', name, uid }] },
    spec: { drivers: [] },
  };
  // As upstream, the API returns an empty list as null.
  const drivers = change(node.spec.drivers ?? []);
  const changed: DeepReadonly<CSINode> = { ...node, spec: { ...node.spec, drivers } };
  if (existing === undefined) await client.create(resources.csiNodes, changed);
  else await client.update(resources.csiNodes, changed);
}
