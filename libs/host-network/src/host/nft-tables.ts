import { type RunCommand } from './command';

/**
 * Lists the host's nftables tables as family and name: `ip nestor-demo`. Rejects if nft fails.
 *
 * `nft list tables` and `nft list chain …` read all rules and all elements of sets first (nft 1.0.6), which takes seconds with many Services.
 */
export async function listNftTables(run: RunCommand): Promise<readonly string[]> {
  const { code, stdout, stderr } = await run(['nft', 'list', 'chains']);
  if (code !== 0) throw new Error(`nft: ${stderr.trim()}`);
  return [...stdout.matchAll(/^table (\S+ \S+)/gm)].map(([, table = '']) => table);
}
