import { type DependencyList, useEffect, useMemo, useState } from 'react';

/** Both fields are absent until the first response. With an `error`, the `value` is from an earlier response. */
export interface Polled<T> {
  value?: T;
  error?: Error;
}

const defaultPauseMs = 5_000;
/** A request to a machine that has lost its power can wait for minutes, during which the last value must not look current. */
const overdueMs = 30_000;

/** What `load` returns, kept current while the page is visible. It starts empty again when a dependency changes. */
export function usePolled<T>(
  load: (signal: AbortSignal) => Promise<T>,
  dependencies: DependencyList,
  pauseAfter: (value: T) => number = () => defaultPauseMs,
): Polled<T> {
  const scope = useMemo(() => Symbol(), dependencies);
  const [state, setState] = useState<Polled<T> & { scope: symbol }>();
  useEffect(() => {
    const controller = new AbortController();
    const { signal } = controller;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const refresh = async (former?: T): Promise<void> => {
      if (document.hidden)
        return document.addEventListener('visibilitychange', () => void refresh(former), { once: true, signal });
      if (former !== undefined) {
        const error = new Error(`The dashboard has not responded for ${overdueMs / 1000} s.`);
        timer = setTimeout(() => setState({ scope, value: former, error }), overdueMs);
      }
      const result = await load(signal).then(
        (value) => ({ value, pauseMs: pauseAfter(value) }),
        (error: Error) => ({ value: former, error, pauseMs: defaultPauseMs }),
      );
      clearTimeout(timer);
      if (signal.aborted) return;
      setState({ scope, ...result });
      timer = setTimeout(() => void refresh(result.value), result.pauseMs);
    };
    void refresh();
    return () => {
      controller.abort();
      clearTimeout(timer);
    };
  }, [scope]);
  return state?.scope === scope ? state : {};
}
