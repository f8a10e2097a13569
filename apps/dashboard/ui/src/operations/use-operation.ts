import { useEffect, useRef, useState } from 'react';
import { listBackupGaps } from '#servers-api';
import { ApiError, type KubernetesClient } from '../kubernetes';
import { readProgress } from './progress';

export interface Run {
  /** `unknown`: the connection ended before the server reported a result. */
  state: 'running' | 'done' | 'failed' | 'unknown';
  lines: readonly string[];
  warnings: readonly string[];
  error?: Error;
  /** Identifies the plan in `lines`. Absent if the server does not bind a confirmation to its plan. */
  planDigest?: string;
  /** The action has changed nothing, because its plan is no longer the confirmed one. `lines` has the new plan. */
  isPlanChanged?: boolean;
}

/** A POST that responds with `Progress` messages. `start` stops reading the former response, and never rejects. */
export function useOperation(client: Pick<KubernetesClient, 'send'>, path: string) {
  const [run, setRun] = useState<Run>();
  const reading = useRef<AbortController>(undefined);
  useEffect(() => () => reading.current?.abort(), []);

  const start = async (body: { dryRun?: boolean; planDigest?: string }): Promise<void> => {
    reading.current?.abort();
    reading.current = new AbortController();
    const { signal } = reading.current;
    let current: Run = { state: 'running', lines: [], warnings: [] };
    const update = (change: Partial<Run>): void => {
      current = { ...current, ...change };
      if (!signal.aborted) setRun(current);
    };
    update({});
    try {
      const response = await client.send('POST', path, { body, signal });
      for await (const progress of readProgress(response)) {
        const { text, warning, error, isPartial, done, backup, planDigest, changedPlan, risks } = progress;
        if (changedPlan)
          return update({
            state: 'failed',
            isPlanChanged: true,
            lines: [changedPlan.text],
            planDigest: changedPlan.digest,
          });
        if (planDigest) update({ planDigest });
        if (risks) update({ warnings: [...current.warnings, ...risks.map(({ harm }) => `${harm}.`)] });
        // Only the command line's note that this was a dry run follows the digest.
        if (text !== undefined && current.planDigest === undefined)
          update({ lines: [...current.lines, text.trimEnd()] });
        if (warning) update({ warnings: [...current.warnings, warning] });
        if (backup) update({ warnings: [...current.warnings, ...listBackupGaps(backup)] });
        // The user may go on with the part that is possible.
        if (error && isPartial && body.dryRun) return update({ state: 'done', warnings: [...current.warnings, error] });
        if (error) return update({ state: 'failed', error: new Error(error) });
        if (done) return update({ state: 'done' });
      }
      update({ state: 'unknown' });
    } catch (error) {
      // With these codes, the request may have reached the server.
      const isRefused = error instanceof ApiError && ![0, 502, 504].includes(error.code);
      update({ state: isRefused ? 'failed' : 'unknown', error: error as Error });
    }
  };
  return { run, start };
}
