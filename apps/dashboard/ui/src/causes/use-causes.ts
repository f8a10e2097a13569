import type { Problem, Step } from '#diagnosis';
import { useDashboardApi } from '../dashboard-api';
import { useLanguage } from '../i18n';
import { type Polled, usePolled } from '../use-polled';

export interface ShownStep extends Step {
  /** Quoted for a shell. */
  commandLine: string;
  /** Where the command runs, unless that is any terminal with the user's credentials. */
  elsewhere?: 'server' | 'machine' | 'compose';
}

export interface ShownCause extends Problem {
  steps: readonly ShownStep[];
  /** `affected` has the first objects only. */
  affectedCount: number;
  /** A part of the control plane does not work, so the status of any object may be outdated. */
  isOutage: boolean;
}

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
  /** Only the problems that the cluster reports about itself, which needs no diagnosis of the workloads. */
  only?: 'cluster';
}

/** The causes that the server finds, kept current while the page is visible. */
export function useCauses({ namespace, kind, name, only }: CauseScope, minimumPauseMs = 0): Polled<CauseList> {
  const api = useDashboardApi();
  const language = useLanguage();
  const query = { namespace, kind, name, only, language };
  return usePolled(
    (signal) => api.request<CauseList>('GET', '/causes', { query, signal }),
    [api, namespace, kind, name, only, language],
    ({ refreshAfterMs }) => Math.max(minimumPauseMs, refreshAfterMs),
  );
}

export function hasOutage({ value }: Polled<CauseList>): boolean {
  return value?.items.some(({ isOutage }) => isOutage) === true;
}
