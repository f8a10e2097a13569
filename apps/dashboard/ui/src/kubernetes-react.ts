import { createContext, useCallback, useContext, useEffect, useRef, useState, useSyncExternalStore } from 'react';
import {
  type Access,
  type AccessRequest,
  type AccessReviews,
  type Discovery,
  type Feeds,
  type FeedSnapshot,
  type KubernetesClient,
  type ResourceFeed,
} from './kubernetes';

/** The cluster that the page shows, as the signed-in user sees it. */
export interface Cluster {
  client: KubernetesClient;
  discovery: Discovery;
  feeds: Feeds;
  access: AccessReviews;
  /** Where a user without cluster-wide permissions may list pods. */
  ownNamespaces: readonly string[];
}

const ClusterContext = createContext<Cluster | undefined>(undefined);

export const ClusterProvider = ClusterContext.Provider;

export function useCluster(): Cluster {
  const cluster = useContext(ClusterContext);
  if (!cluster) throw new Error('useCluster needs a ClusterProvider');
  return cluster;
}

const none = { subscribe: () => () => undefined, getSnapshot: () => undefined };

/** The current state of a feed. The component renders again when it changes, at most ten times a second. */
export function useFeed<Item>(feed: ResourceFeed<Item>): FeedSnapshot<Item>;
export function useFeed<Item>(feed: ResourceFeed<Item> | undefined): FeedSnapshot<Item> | undefined;
export function useFeed<Item>(feed: ResourceFeed<Item> | undefined): FeedSnapshot<Item> | undefined {
  const { subscribe, getSnapshot } = feed ?? none;
  return useSyncExternalStore<FeedSnapshot<Item> | undefined>(subscribe, getSnapshot);
}

/** The current states of any number of feeds, in their order. */
export function useFeeds<Item>(feeds: readonly ResourceFeed<Item>[]): readonly FeedSnapshot<Item>[] {
  const current = useStable(feeds);
  const subscribe = useCallback(
    (listener: () => void) => {
      const ends = current.map((feed) => feed.subscribe(listener));
      return () => ends.forEach((end) => end());
    },
    [current],
  );
  const snapshots = useRef<readonly FeedSnapshot<Item>[]>([]);
  return useSyncExternalStore(subscribe, () => {
    const next = current.map((feed) => feed.getSnapshot());
    if (!hasSameItems(snapshots.current, next)) snapshots.current = next;
    return snapshots.current;
  });
}

/** The same array as long as its items are the same. */
function useStable<T>(items: readonly T[]): readonly T[] {
  const former = useRef(items);
  if (!hasSameItems(former.current, items)) former.current = items;
  return former.current;
}

const hasSameItems = (a: readonly unknown[], b: readonly unknown[]): boolean =>
  a.length === b.length && a.every((item, index) => item === b[index]);

/** Whether the user may send a request; undefined until the API server has responded. */
export function useAccess(request: AccessRequest | undefined): Access | undefined {
  const { access } = useCluster();
  const key = JSON.stringify(request);
  const [response, setResponse] = useState<{ key: string; access: Access }>();
  useEffect(() => {
    if (key === undefined) return undefined;
    let isCurrent = true;
    void access.ask(JSON.parse(key) as AccessRequest).then((result) => {
      if (isCurrent) setResponse({ key, access: result });
    });
    return () => {
      isCurrent = false;
    };
  }, [access, key]);
  return response?.key === key ? response?.access : undefined;
}
