import { baseTable, compileParts, type NftOptions } from './compile-nft';
import { type NftTable } from './nft-table';
import { type RuleSet } from './service-rules';

/** The whole table for a rule set, to compare with the one that `ServiceTable` keeps up to date. */
export function compileNft(ruleSet: RuleSet, options: NftOptions): NftTable {
  const table = baseTable(options);
  for (const part of compileParts(ruleSet, options, new WeakMap())) table.add(part);
  return table.build();
}
