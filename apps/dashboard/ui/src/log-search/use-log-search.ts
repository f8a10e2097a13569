import { useCallback, useRef } from 'react';
import { type ApiError } from '../kubernetes';
import { useCluster } from '../kubernetes-react';
import { useLoaded } from '../tools/common/use-loaded';
import { usePages } from '../use-pages';
import { type Histogram, type LogEntry, type LogQuery, countLogs, searchLogs } from './requests';

/** Searches again when the query or `attempt` changes. A former search is aborted. */
export function useLogSearch({ namespace, query, workload, since }: LogQuery, attempt: number) {
  const { client } = useCluster();
  const dependencies = [client, namespace, query, workload, since, attempt];
  const load = useCallback(async (token: string | undefined, signal: AbortSignal) => {
    const { items, metadata } = await searchLogs(client, { namespace, query, workload, since }, token, signal);
    return { items, next: metadata.continue };
  }, dependencies);
  const { items, isLoading, error, loadMore } = usePages<LogEntry>(load);
  const counted = useLoaded((signal) => countLogs(client, { namespace, query, workload, since }, signal), dependencies);
  // The former one stays until the next is there, so that the lines below do not jump.
  const histogram = useRef<Histogram>(undefined);
  if (counted.value) histogram.current = counted.value;
  return {
    entries: items,
    histogram: histogram.current,
    isLoading,
    error: error ?? (counted.error as ApiError | undefined),
    loadMore,
  };
}
