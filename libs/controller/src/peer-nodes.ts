import { type Node, peerView, resources, toPeerNode } from '#api';
import { type Informer, type InformerFactory } from './informer';
import { type Projection, projection } from './projection';

/** For the process of a worker, whose traffic must not grow with the cluster. */
export const peerNodes: Projection = { ...projection<Node>(resources.nodes, toPeerNode), view: peerView };

/** An informer that has all fields of this Node, also in a process with `peerNodes`. It may have other Nodes too. */
export function ownNodeInformer(informers: InformerFactory, name: string): Informer<Node> {
  const all = informers.informer(resources.nodes);
  return all.isPartial ? informers.informer(resources.nodes, { fieldSelector: `metadata.name=${name}` }) : all;
}
