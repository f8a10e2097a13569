import { type Resource, resources } from '#api';
import { type ObjectClient } from '#client';
import { hasReason, type KubernetesObject } from '#machinery';
import { type Operation } from '../../../processes/chaos/history';
import { checkLinearizability } from '../../../processes/chaos/linearizability';
import { type RegisterInput, registerModel, type RegisterOutput } from '../../../processes/chaos/register';
import { type Kernel } from '../world/kernel';
import { findDifference } from './caches';
import { type Ledger } from './ledger';

const { configMaps } = resources;
const key = { namespace: 'default', name: 'register' };

/** Reads and writes through the gateways, and checks the responses. Methods reject with the client's errors. */
export class CheckedReads {
  private readonly history: Operation<RegisterInput, RegisterOutput>[] = [];
  /** When the store has applied each value. */
  private readonly storedAt = new Map<number, number>();
  private lastValue = 0;

  constructor(
    private readonly kernel: Kernel,
    private readonly ledger: Ledger,
  ) {
    ledger.onChange(configMaps, ({ object }) => this.storedAt.set(Number(object?.data?.['value']), kernel.now));
  }

  async createRegister(client: ObjectClient): Promise<void> {
    await client.create(configMaps, { metadata: key, data: { value: '0' } });
  }

  async write(client: ObjectClient): Promise<void> {
    const value = ++this.lastValue;
    const respond = this.begin({ type: 'write', key: key.name, value });
    await client.patch(configMaps, key, 'merge', { data: { value: String(value) } });
    respond({});
  }

  async read(client: ObjectClient) {
    const respond = this.begin({ type: 'read', key: key.name });
    const register = await client.get(configMaps, key);
    respond({ value: Number(register.data?.['value']) });
    return register;
  }

  async compareAndSwap(client: ObjectClient): Promise<void> {
    const { metadata, data } = await this.read(client);
    const value = ++this.lastValue;
    const respond = this.begin({ type: 'swap', key: key.name, expected: Number(data?.['value']), value });
    try {
      await client.update(configMaps, { metadata, data: { value: String(value) } });
      respond({ swapped: true });
    } catch (error) {
      if (!hasReason(error, 'Conflict')) throw error;
      respond({ swapped: false });
    }
  }

  /** A list has every write that was committed before it began. */
  async list(client: ObjectClient, resource: Resource<KubernetesObject>): Promise<void> {
    const problem = await this.compareList(client, resource, undefined, this.ledger.revision);
    if (problem !== undefined) this.kernel.fail('linearizable', problem);
  }

  /** A list from the gateway's cache may be old, but has what the store had at its revision. */
  async listCached(client: ObjectClient, resource: Resource<KubernetesObject>, leastRevision = 0): Promise<void> {
    const problem = await this.compareList(client, resource, '0', leastRevision);
    if (problem !== undefined) this.kernel.fail('caches-agree', problem);
  }

  checkHistory(): void {
    // Each operation without a response would double the search, so the ledger supplies its outcome.
    const operations = this.history.flatMap((operation) => {
      if (operation.output !== undefined) return operation;
      const storedAt = 'value' in operation.input ? this.storedAt.get(operation.input.value) : undefined;
      return storedAt === undefined ? [] : { ...operation, return: storedAt, output: { swapped: true } };
    });
    const verdict = checkLinearizability(registerModel, operations);
    if (verdict.isLinearizable === undefined) this.kernel.fail('simulation', 'the history is too hard to check');
    if (verdict.isLinearizable !== false) return;
    const [stuckAt, last] = [verdict.stuckAt, verdict.longest.at(-1)].map((one) => JSON.stringify(one));
    this.kernel.fail('linearizable', `no order of operations explains ${stuckAt} after ${last}`);
  }

  private async compareList(
    client: ObjectClient,
    resource: Resource<KubernetesObject>,
    resourceVersion: string | undefined,
    leastRevision: number,
  ): Promise<string | undefined> {
    const { metadata, items } = await client.list(resource, { resourceVersion });
    const revision = Number(metadata.resourceVersion);
    const problem =
      revision < leastRevision
        ? `is older than revision ${leastRevision}`
        : findDifference(items, this.ledger.list(resource, revision));
    this.kernel.count('list checked');
    return problem && `a list of ${resource.plural} at revision ${revision} ${problem}`;
  }

  /** @returns a function that records the response */
  private begin(input: RegisterInput): (output: RegisterOutput) => void {
    const operation = { client: 0, input, call: this.kernel.now, return: Infinity };
    this.history.push(operation);
    return (output) => {
      this.kernel.count(`register ${input.type}`);
      Object.assign(operation, { output, return: this.kernel.now });
    };
  }
}
