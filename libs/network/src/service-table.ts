import { baseTable, compileParts, type NftOptions, type ServicePart } from './compile-nft';
import { renderNft, renderNftChange } from './nft-table';
import { type RuleSet, type ServicePortRule } from './service-rules';

/**
 * Remembers the rules in the kernel's table, and renders scripts that change them. Only rules that are other objects than before are
 * compiled and compared, so that a change costs little with many Services.
 */
export class ServiceTable {
  private readonly cache = new WeakMap<ServicePortRule, ServicePart>();
  /** What the kernel's table has. Undefined: unknown. */
  private applied: { readonly options: NftOptions; readonly parts: ReadonlySet<ServicePart> } | undefined;
  /** How many of the applied rules need each element of a set. */
  private readonly uses = new Map<string, number>();

  /**
   * A script for `nft -f -` that changes the table to these rules in one transaction. Empty if it has them already. Call `forget` if the
   * script cannot be applied.
   * @param options always with the same family and cluster CIDR
   */
  changeTo(ruleSet: RuleSet, options: NftOptions): string {
    const before = this.applied;
    const parts = new Set(compileParts(ruleSet, options, this.cache));
    this.applied = { options, parts };
    const [from, to] = [baseTable(before?.options ?? options), baseTable(options)];
    for (const part of before?.parts ?? []) {
      if (!parts.has(part))
        from.add({ chains: part.chains, sets: part.sets, elements: part.elements.filter((one) => this.release(one)) });
    }
    for (const part of parts) {
      if (before?.parts.has(part) !== true) {
        to.add({ chains: part.chains, sets: part.sets, elements: part.elements.filter((one) => this.use(one)) });
      }
    }
    return before === undefined ? renderNft(to.build()) : renderNftChange(from.build(), to.build());
  }

  /** Makes the next script replace the whole table: the kernel's state is unknown, or another program has deleted it. */
  forget(): void {
    this.applied = undefined;
    this.uses.clear();
  }

  /** @returns whether no part has the element any more */
  private release([set, key, value]: ServicePart['elements'][number]): boolean {
    if (value !== '') return true;
    const name = `${set} ${key}`;
    const left = (this.uses.get(name) ?? 1) - 1;
    if (left === 0) this.uses.delete(name);
    else this.uses.set(name, left);
    return left === 0;
  }

  /** @returns whether no other part has the element yet */
  private use([set, key, value]: ServicePart['elements'][number]): boolean {
    if (value !== '') return true;
    const name = `${set} ${key}`;
    const uses = this.uses.get(name) ?? 0;
    this.uses.set(name, uses + 1);
    return uses === 0;
  }
}
