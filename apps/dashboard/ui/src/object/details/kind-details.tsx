import { findType, nameOfType } from '../../cluster';
import { useMessages } from '../../i18n';
import { type KubernetesObject, type ResourceType } from '../../kubernetes';
import { useCluster, useFeed } from '../../kubernetes-react';
import { useAutoscalers } from '../../tools/common/autoscalers';
import { BlockView } from './block-view';
import { blocksOf, lookupsOf } from './kinds';
import { type Lookup } from './model';
import { words } from './words';
import { workloadAutoscaler } from './workloads';

/** What is special about the kind of an object. */
export function KindDetails({ type, object }: { type: ResourceType; object: KubernetesObject }) {
  const t = useMessages(words);
  const resource = nameOfType(type);
  return (
    <>
      {blocksOf(resource, object, t).map((block) => (
        <BlockView key={block.title} block={block} />
      ))}
      {lookupsOf(resource).map((lookup) => (
        <LookupView key={lookup.resource} lookup={lookup} object={object} />
      ))}
    </>
  );
}

/** The autoscalers of a workload. Most workloads have none, and then there is no card. */
export function AutoscalerDetails({ type, object }: { type: ResourceType; object: KubernetesObject }) {
  const t = useMessages(words);
  const { autoscalersOf, error } = useAutoscalers(type, [object]);
  const autoscalers = autoscalersOf(object);
  if (error && autoscalers.length === 0)
    return <BlockView block={{ title: t.autoscaler, empty: error.code === 403 ? t.forbidden : error.message }} />;
  return autoscalers.map((found) => <BlockView key={found.metadata.uid} block={workloadAutoscaler(found, t)} />);
}

function LookupView({ lookup, object }: { lookup: Lookup<KubernetesObject>; object: KubernetesObject }) {
  const t = useMessages(words);
  const { discovery, feeds } = useCluster();
  const type = findType(discovery, lookup.resource);
  const selection = lookup.select(object);
  const feed = useFeed(type && selection && feeds.objects(type, selection));
  if (!feed) return undefined;
  const title = lookup.title(t);
  // An incomplete list must not be described as empty.
  if (feed.phase === 'loading') return <BlockView block={{ title, empty: t.loading }} />;
  if (feed.error && feed.items.length === 0) {
    return <BlockView block={{ title, empty: feed.error.code === 403 ? t.forbidden : feed.error.message }} />;
  }
  return <BlockView block={{ title, ...lookup.describe(feed.items, object, t) }} />;
}
