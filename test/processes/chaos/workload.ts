import { type KeyValueStore, type RangeResponse, StoreError } from '#store';
import { type Operation } from './history';
import { type Random } from '#testing';
import { type RegisterInput, type RegisterOutput } from './register';
import { type TimedResponse } from './timeline';
import { decodeValue, encodeValue, wasNeverSent } from './values';

export type RegisterOperation = Operation<RegisterInput, RegisterOutput>;

/** An acknowledged write. */
export interface Acknowledged {
  readonly revision: number;
  readonly key: string;
  /** 0: removed. */
  readonly value: number;
}

/** How long a key is used, and how many are used at a time. Short histories per key keep the linearizability check fast. */
const EPOCH_MS = 4_000;
const KEYS = 6;
export const REGISTERS = 'r/';

/**
 * Clients that read, write, compare-and-swap and delete single keys. Each client sends one request at a time, to a random member.
 */
export class Workload {
  readonly operations: RegisterOperation[] = [];
  readonly acknowledged: Acknowledged[] = [];
  /** All responses with their revision. */
  readonly responses: TimedResponse[] = [];
  /** Number of operations by outcome. */
  readonly counts = { ok: 0, refused: 0, unknown: 0 };
  private isOver = false;
  private readonly clients: Promise<void>[] = [];

  /**
   * @param now time in milliseconds, from one clock for all clients
   * @param nextValue returns a value that was not used before
   */
  constructor(
    private readonly now: () => number,
    private readonly nextValue: () => number,
  ) {}

  /** Starts a client. @param stores one connection per current member */
  add(stores: () => readonly KeyValueStore[], random: Random): void {
    const client = this.client(this.clients.length, stores, random);
    // `finish` reports the error, unless the run has already failed.
    client.catch(() => undefined);
    this.clients.push(client);
  }

  /** Rejects if a client got an unexpected error. */
  async finish(): Promise<void> {
    this.isOver = true;
    await Promise.all(this.clients);
  }

  private async client(client: number, stores: () => readonly KeyValueStore[], random: Random): Promise<void> {
    while (!this.isOver) {
      const input = this.randomInput(random);
      const call = this.now();
      try {
        const { output, revision, isChange } = await perform(random.one(stores()), input);
        const end = this.now();
        this.operations.push({ client, input, call, return: end, output });
        this.responses.push({ what: JSON.stringify({ ...input, ...output }), call, return: end, revision, isChange });
        this.counts.ok++;
        if (isChange) this.acknowledged.push({ revision, key: input.key, value: valueOf(input) });
      } catch (error) {
        if (!(error instanceof StoreError) || !['unavailable', 'closed', 'no-space'].includes(error.code)) throw error;
        // Failed reads have no effect, and neither have writes that were never sent.
        if (input.type === 'read' || wasNeverSent(error)) this.counts.refused++;
        else {
          this.counts.unknown++;
          this.operations.push({ client, input, call, return: Infinity });
        }
        await new Promise((resolve) => setTimeout(resolve, random.between(10, 100)));
      }
    }
  }

  private randomInput(random: Random): RegisterInput {
    const key = `${REGISTERS}${Math.floor(this.now() / EPOCH_MS)}/${random.between(1, KEYS)}`;
    switch (random.between(0, 9)) {
      case 0:
        return { type: 'remove', key };
      case 1:
      case 2:
      case 3:
        return { type: 'write', key, value: this.nextValue() };
      case 4:
      case 5:
      case 6:
        return { type: 'swap', key, expected: this.probableValue(key, random), value: this.nextValue() };
      default:
        return { type: 'read', key };
    }
  }

  /** The probable value of the key, so that about half of the swaps succeed. */
  private probableValue(key: string, random: Random): number {
    if (random.between(0, 3) === 0) return 0;
    for (let at = this.acknowledged.length - 1; at >= 0 && at > this.acknowledged.length - 50; at--) {
      if (this.acknowledged[at]!.key === key) return this.acknowledged[at]!.value;
    }
    return 0;
  }
}

interface Performed {
  readonly output: RegisterOutput;
  /** The revision of the change, or of the store if nothing changed. */
  readonly revision: number;
  readonly isChange: boolean;
}

async function perform(store: KeyValueStore, input: RegisterInput): Promise<Performed> {
  const { key } = input;
  switch (input.type) {
    case 'read': {
      const response = await store.range({ key });
      return { output: { value: valueIn(response) }, revision: response.revision, isChange: false };
    }
    case 'write': {
      const { revision } = await store.put({ key, value: encodeValue(input.value) });
      return { output: {}, revision, isChange: true };
    }
    case 'remove': {
      const { revision, deleted } = await store.deleteRange({ key });
      return { output: {}, revision, isChange: deleted > 0 };
    }
    case 'swap': {
      const { succeeded, revision } = await store.txn({
        compare: [
          input.expected === 0
            ? { key, target: 'version', result: 'equal', operand: 0 }
            : { key, target: 'value', result: 'equal', operand: encodeValue(input.expected) },
        ],
        success: [{ type: 'put', request: { key, value: encodeValue(input.value) } }],
      });
      return { output: { swapped: succeeded }, revision, isChange: succeeded };
    }
  }
}

function valueOf(input: RegisterInput): number {
  return input.type === 'write' || input.type === 'swap' ? input.value : 0;
}

function valueIn({ kvs }: RangeResponse): number {
  return kvs[0] === undefined ? 0 : decodeValue(kvs[0].value);
}
