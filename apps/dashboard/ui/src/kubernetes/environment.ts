/** The parts of a browser's WebSocket that are used here. */
export interface Socket {
  binaryType: string;
  readonly protocol: string;
  onopen: (() => void) | null;
  onmessage: ((event: { data: unknown }) => void) | null;
  onclose: ((event: { code: number; reason: string }) => void) | null;
  send(data: Uint8Array<ArrayBuffer> | string): void;
  close(code?: number, reason?: string): void;
}

export interface Clock {
  now(): number;
  /** Calls `action` after the delay, unless the returned function is called before. */
  after(milliseconds: number, action: () => void): () => void;
}

/** What the client needs of the browser. Tests replace it. */
export interface Environment {
  fetch(url: string, init: RequestInit): Promise<Response>;
  /** Opens a WebSocket to a path of the page's own server. */
  openSocket(path: string, protocols: readonly string[]): Socket;
  clock: Clock;
  /** A number in [0, 1). */
  readonly random: () => number;
}

export const systemClock: Clock = {
  now: () => Date.now(),
  after: (milliseconds, action) => {
    const timer = setTimeout(action, milliseconds);
    return () => clearTimeout(timer);
  },
};

export function browserEnvironment(): Environment {
  return {
    fetch: (url, init) => fetch(url, init),
    openSocket: (path, protocols) => {
      const url = new URL(path, location.href);
      url.protocol = url.protocol === 'https:' ? 'wss:' : 'ws:';
      return new WebSocket(url, [...protocols]) as unknown as Socket;
    },
    clock: systemClock,
    random: Math.random,
  };
}

/** Resolves after the delay, or at once when the signal is aborted. */
export function sleep(clock: Clock, milliseconds: number, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve) => {
    const done = (): void => {
      cancel();
      signal.removeEventListener('abort', done);
      resolve();
    };
    const cancel = clock.after(milliseconds, done);
    signal.addEventListener('abort', done);
  });
}
