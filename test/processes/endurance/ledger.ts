import { isDeepStrictEqual } from 'node:util';
import { type Resource } from '#api';
import { type ObjectClient } from '#client';
import { type DeepReadonly, type KubernetesObject } from '#machinery';

/** A kind of object that the test writes. */
export interface LedgerKind {
  readonly resource: Resource<KubernetesObject>;
  /** The part of an object that only the test changes. */
  contentOf(object: DeepReadonly<KubernetesObject>): unknown;
}

interface Entry {
  readonly kind: LedgerKind;
  readonly namespace: string;
  readonly name: string;
  /** As in the last acknowledged response; undefined if the object was deleted. */
  readonly content: unknown;
}

/** Remembers what the API has acknowledged, and finds what got lost. */
export class Ledger {
  private readonly entries = new Map<string, Entry>();

  /** Records a response, or with undefined a deletion. */
  acknowledged(
    kind: LedgerKind,
    namespace: string,
    name: string,
    object: DeepReadonly<KubernetesObject> | undefined,
  ): void {
    const content = object === undefined ? undefined : kind.contentOf(object);
    this.entries.set(keyOf(kind, namespace, name), { kind, namespace, name, content });
  }

  /** Records a write without a response, which may have happened or not. */
  unknown(kind: LedgerKind, namespace: string, name: string): void {
    this.entries.delete(keyOf(kind, namespace, name));
  }

  /** Whether the object exists; undefined if that is not known. */
  has(kind: LedgerKind, namespace: string, name: string): boolean | undefined {
    const entry = this.entries.get(keyOf(kind, namespace, name));
    return entry === undefined ? undefined : entry.content !== undefined;
  }

  /** Records that a namespace was deleted with everything in it. */
  namespaceDeleted(namespace: string): void {
    for (const [key, entry] of this.entries) {
      if (entry.namespace === namespace) this.entries.set(key, { ...entry, content: undefined });
    }
  }

  /** Compares everything with the API. Returns a message for each object that is missing, has other content, or still exists. */
  async differences(api: ObjectClient): Promise<string[]> {
    const differences: string[] = [];
    for (const kind of new Set([...this.entries.values()].map((entry) => entry.kind))) {
      const { items } = await api.list(kind.resource);
      const found = new Map(
        items.map((item) => [keyOf(kind, item.metadata?.namespace ?? '', item.metadata?.name ?? ''), item]),
      );
      for (const [key, { content, ...entry }] of this.entries) {
        if (entry.kind !== kind) continue;
        const object = found.get(key);
        const current = object === undefined ? undefined : kind.contentOf(object);
        if (isDeepStrictEqual(current, content)) continue;
        differences.push(`${key} is ${JSON.stringify(current)}, but ${JSON.stringify(content)} was acknowledged`);
      }
    }
    return differences;
  }
}

function keyOf({ resource }: LedgerKind, namespace: string, name: string): string {
  return `${resource.plural}/${namespace}/${name}`;
}
