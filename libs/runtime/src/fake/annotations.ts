import { durationMs, milliValue, parseQuantity, QuantityError, wholeValue } from '#machinery';

/** The behaviour of a simulated container. */
export interface Behaviour {
  /** The duration of the start, in milliseconds. */
  readonly startDelayMs: number;
  /** The start fails with this message. */
  readonly startError?: string;
  /** Milliseconds after the start. Absent or `Infinity`: the container runs until it is stopped. */
  readonly exitAfterMs?: number;
  readonly exitCode: number;
  readonly isOutOfMemory: boolean;
  /** Lines that the container writes when it starts. */
  readonly output: readonly string[];
  /** How long the container takes to end after SIGTERM. */
  readonly terminationDelayMs: number;
  readonly cpuMilli: number;
  readonly memoryBytes: number;
}

export interface FakeAnnotations {
  /** `container` is undefined for all containers of the pod. */
  readonly settings: readonly { readonly container?: string; readonly effect: Partial<Behaviour> }[];
  /** One message for each unknown annotation and each invalid value. */
  readonly problems: readonly string[];
}

interface Setting {
  readonly expected: string;
  /** Returns undefined if the value is invalid. */
  readonly read: (value: string) => Partial<Behaviour> | undefined;
}

const PREFIX = 'nestor.dev/fake-';

const known: Readonly<Record<string, Setting>> = {
  'start-delay': duration('startDelayMs'),
  'start-error': { expected: 'a message', read: (value) => ({ startError: value }) },
  'exit-after': duration('exitAfterMs'),
  'exit-code': {
    expected: 'a whole number',
    read: (value) => (/^-?\d+$/.test(value) ? { exitCode: Number(value) } : undefined),
  },
  'exit-reason': {
    expected: 'OOMKilled, Error or Completed',
    read: (value) =>
      /^(OOMKilled|Error|Completed)$/.test(value) ? { isOutOfMemory: value === 'OOMKilled' } : undefined,
  },
  output: { expected: 'lines of text', read: (value) => ({ output: value.split('\n') }) },
  'termination-delay': duration('terminationDelayMs'),
  cpu: quantity('cpuMilli', milliValue),
  memory: quantity('memoryBytes', wholeValue),
};

/** Reads a pod's annotations `nestor.dev/fake-<name>` and `nestor.dev/fake-<name>.<container>`. */
export function readFakeAnnotations(annotations: Readonly<Record<string, string>>): FakeAnnotations {
  const settings: FakeAnnotations['settings'][number][] = [];
  const problems: string[] = [];
  for (const [key, value] of Object.entries(annotations)) {
    if (!key.startsWith(PREFIX)) continue;
    const [name = '', container] = key.slice(PREFIX.length).split(/\.(.*)/);
    const setting = Object.hasOwn(known, name) ? known[name] : undefined;
    const effect = setting?.read(value);
    if (effect !== undefined) settings.push({ container, effect });
    else if (setting !== undefined) problems.push(`annotation ${key}: "${value}" is not ${setting.expected}`);
    else problems.push(`unknown annotation ${key}: ${PREFIX} is followed by one of ${Object.keys(known).join(', ')}`);
  }
  return { settings, problems };
}

function duration(field: keyof Behaviour): Setting {
  return {
    expected: 'a duration such as 500ms, 10s or 1h30m',
    read: (value) => (durationMs(value) === undefined ? undefined : { [field]: durationMs(value) }),
  };
}

function quantity(field: keyof Behaviour, convert: typeof milliValue): Setting {
  return {
    expected: 'a quantity such as 250m or 64Mi',
    read: (value) => {
      try {
        return { [field]: Number(convert(parseQuantity(value))) };
      } catch (error) {
        if (error instanceof QuantityError) return undefined;
        throw error;
      }
    },
  };
}
