import { isSameNodeState, peerView, resources, toPeerNode } from '#api';
import { type EventMessage, type ObjectEvent } from '#bus';
import { type CacheEvent } from '../../core/cache/resource-cache';
import { type ApiRequest } from '../../core/request/api-request';
import { type ServedResource } from '../../core/resources/served-resource';

export function wantsPeerView({ query }: ApiRequest, resource: ServedResource): boolean {
  return resource.definition === resources.nodes && query.get('view') === peerView;
}

/** Whether a change of a Node matters to other nodes. */
export function concernsPeers({ type, object, previous }: CacheEvent): boolean {
  return type !== 'MODIFIED' || !isSameNodeState(toPeerNode(object.object), toPeerNode(previous?.object ?? {}));
}

export function toPeerEvent({ type, revision, object }: CacheEvent): ObjectEvent {
  return { type, revision, object: toPeerNode(object.object) };
}

/** Call it in the turn in which the replay was made, so that the cache still has its history. */
export function toPeerReplay(replay: EventMessage, nodes: ServedResource): EventMessage {
  // The replay may have a selector, and the caller no right to other Nodes.
  const names = new Set(replay.events.map(({ object }) => object.metadata?.name));
  const events = nodes.cache
    .eventsAfter(replay.prev)
    ?.filter((event) => event.revision <= replay.rev && names.has(event.object.object.metadata?.name));
  return { ...replay, events: events?.filter(concernsPeers).map(toPeerEvent) ?? replay.events };
}
