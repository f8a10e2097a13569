import { type Node, resources, type VolumeAttachment } from '#api';
import { type ObjectClient } from '#client';
import { type DeepReadonly, ignoring } from '#machinery';
import { isAttachmentOf } from '#volumes';

type NodeView = DeepReadonly<Node>;
type AttachmentView = DeepReadonly<VolumeAttachment>;

/**
 * Tells a node that it may mount a volume, in `status.volumesAttached`. The node enters the volume in
 * `status.volumesInUse` before it reads this list. Both lists are in one object, so either the node sees that the volume
 * is withdrawn, or the controller sees that it is in use.
 */
export async function announceVolume(client: ObjectClient, node: NodeView, name: string): Promise<void> {
  const volumesAttached = [...(node.status?.volumesAttached ?? []), { name, devicePath: '' }];
  await client.update(
    resources.nodes,
    { ...node, status: { ...node.status, volumesAttached } },
    { subresource: 'status' },
  );
}

/**
 * Forbids a node to mount a volume.
 * @param isReleased whether the volume may be taken from the node
 * @returns false if the node keeps it
 * @throws a conflict if the node has changed in the meantime
 */
export async function withdrawVolume(
  client: ObjectClient,
  attachment: AttachmentView,
  isReleased: (node: NodeView) => boolean,
): Promise<boolean> {
  const node = await ignoring(
    client.get(resources.nodes, { namespace: '', name: attachment.spec.nodeName }),
    'NotFound',
  );
  if (node === undefined) return true;
  if (!isReleased(node)) return false;
  const attached = node.status?.volumesAttached ?? [];
  const volumesAttached = attached.filter(({ name }) => !isAttachmentOf(attachment, name));
  if (volumesAttached.length === attached.length) return true;
  await client.update(
    resources.nodes,
    { ...node, status: { ...node.status, volumesAttached } },
    { subresource: 'status' },
  );
  return true;
}
