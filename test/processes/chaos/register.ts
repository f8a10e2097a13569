import { type Model } from './history';

/** Operations on a single key. Values are numbers that are used only once. */
export type RegisterInput =
  | { readonly type: 'read'; readonly key: string }
  | { readonly type: 'write'; readonly key: string; readonly value: number }
  /** Writes if the key has the expected value; 0: the key does not exist. */
  | { readonly type: 'swap'; readonly key: string; readonly expected: number; readonly value: number }
  | { readonly type: 'remove'; readonly key: string };

/** `value` for reads (0: the key does not exist), `swapped` for swaps. */
export type RegisterOutput = { readonly value?: number; readonly swapped?: boolean };

export const registerModel: Model<number, RegisterInput, RegisterOutput> = {
  initial: 0,
  step(state, input, output) {
    switch (input.type) {
      case 'read':
        return output === undefined || output.value === state ? state : undefined;
      case 'write':
        return input.value;
      case 'remove':
        return 0;
      case 'swap': {
        const fits = state === input.expected;
        if (output !== undefined && output.swapped !== fits) return undefined;
        return fits ? input.value : state;
      }
    }
  },
  key: String,
};
