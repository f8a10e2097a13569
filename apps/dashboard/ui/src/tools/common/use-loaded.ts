import { type DependencyList, useEffect, useState } from 'react';

export type Loaded<T> =
  | { value?: undefined; error?: undefined }
  | { value: T; error?: undefined }
  | { error: Error; value?: undefined };

/** What `load` returns, which is called again when a dependency changes. Empty until it has responded. */
export function useLoaded<T>(load: (signal: AbortSignal) => Promise<T>, dependencies: DependencyList): Loaded<T> {
  const [state, setState] = useState<Loaded<T>>({});
  useEffect(() => {
    const controller = new AbortController();
    setState({});
    load(controller.signal).then(
      (value) => controller.signal.aborted || setState({ value }),
      (error: unknown) =>
        controller.signal.aborted || setState({ error: error instanceof Error ? error : new Error(String(error)) }),
    );
    return () => controller.abort();
  }, dependencies);
  return state;
}
