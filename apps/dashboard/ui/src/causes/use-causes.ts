import type { Problem } from '#diagnosis';
import { useDashboardApi } from '../dashboard-api';
import { useLanguage } from '../i18n';
import { usePolled } from '../use-polled';

/** `affected` has the first objects only. */
export type ShownCause = Problem & { affectedCount: number };

export interface CauseList {
  items: readonly ShownCause[];
  count: number;
  /** What could not be read, so that causes may be missing. */
  unread: readonly { resource: string; isForbidden: boolean; message: string }[];
  refreshAfterMs: number;
}

export interface CauseScope {
  namespace: string | undefined;
  kind?: string | undefined;
  name?: string | undefined;
}

/** The causes that the server finds, kept current while the page is visible. Both fields are absent until it has responded. */
export function useCauses({ namespace, kind, name }: CauseScope): { list?: CauseList; error?: Error } {
  const api = useDashboardApi();
  const language = useLanguage();
  const { value: list, error } = usePolled(
    (signal) => api.request<CauseList>('GET', '/causes', { query: { namespace, kind, name, language }, signal }),
    [api, namespace, kind, name, language],
    ({ refreshAfterMs }) => refreshAfterMs,
  );
  return { list, error };
}
