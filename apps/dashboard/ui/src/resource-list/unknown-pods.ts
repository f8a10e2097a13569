import { useMemo } from 'react';
import { nameOfType } from '../cluster';
import { type FeedSnapshot, ResourceFeed, type ResourceType, type Selection, type TableRow } from '../kubernetes';
import { useAccess, useCluster, useFeed } from '../kubernetes-react';
import { asPodSummary } from '../overview/pod-summary';

type Table = Pick<FeedSnapshot<TableRow>, 'items' | 'columns'>;

const listNodes = { verb: 'list', resource: 'nodes' };

/** The statuses that say what a pod's containers do now. */
const claimsPresent = /^(Running|CrashLoopBackOff|ContainerCreating|PodInitializing|Init:\d)/;

const columnIndex = ({ columns }: Table, title: string): number => columns.findIndex(({ name }) => name === title);

/** Replaces `1/1 Running` with `?/1 Unknown` in the rows of pods whose status is stale. Other rows stay the same objects. */
function markUnknownPods(pods: Table, isStale: (row: TableRow) => boolean): TableRow[] {
  const status = columnIndex(pods, 'Status');
  const ready = columnIndex(pods, 'Ready');
  return pods.items.map((row) => {
    if (!claimsPresent.test(String(row.cells[status])) || !isStale(row)) return row;
    const cells = [...row.cells];
    cells[status] = 'Unknown';
    cells[ready] = String(cells[ready]).replace(/^\d+/, '?');
    return { ...row, cells };
  });
}

/**
 * A table as `feeds.table` has it, except that pods on a node that is not ready are Unknown. The API's table shows them as Running, and
 * lacks their conditions. So this watches the nodes, or the pods themselves if the user may not list nodes.
 */
export function useTable(type: ResourceType, selection: Selection): FeedSnapshot<TableRow>;
export function useTable(type?: ResourceType, selection?: Selection): FeedSnapshot<TableRow> | undefined;
export function useTable(type?: ResourceType, selection: Selection = {}): FeedSnapshot<TableRow> | undefined {
  const { client, discovery, feeds } = useCluster();
  const table = useFeed(type && feeds.table(type, selection));
  const isOfPods = type !== undefined && nameOfType(type) === 'pods';
  const access = useAccess(isOfPods ? listNodes : undefined);
  const nodeType = isOfPods && access?.isAllowed ? discovery.find('', 'nodes') : undefined;
  const nodes = useFeed(nodeType && feeds.table(nodeType));
  const needsPods = isOfPods && access?.isAllowed === false;
  const podFeed = useMemo(
    () => (needsPods ? new ResourceFeed(client, type, selection, asPodSummary) : undefined),
    [client, type, needsPods, JSON.stringify(selection)],
  );
  const pods = useFeed(podFeed);
  return useMemo(() => {
    const silentNodes = new Set<unknown>(nodes && listUnreadyNodes(nodes));
    const stalePods = new Set(pods?.items.filter(({ isStale }) => isStale).map(({ metadata }) => metadata.uid));
    if (!table || silentNodes.size + stalePods.size === 0) return table;
    const node = columnIndex(table, 'Node');
    const isStale = ({ cells, object }: TableRow) => silentNodes.has(cells[node]) || stalePods.has(object.metadata.uid);
    return { ...table, items: markUnknownPods(table, isStale) };
  }, [table, nodes, pods]);
}

function listUnreadyNodes(nodes: Table): (string | undefined)[] {
  const status = columnIndex(nodes, 'Status');
  const unready = nodes.items.filter(({ cells }) => !String(cells[status]).startsWith('Ready'));
  return unready.map(({ object }) => object.metadata.name);
}
