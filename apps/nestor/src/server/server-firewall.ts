import { UserError } from '#machinery';
import { canonicalIp, parseBlock } from '#network';
import { terminalDialog } from '#terminal';
import { firewallRules } from '../../../server';

interface FirewallOptions {
  readonly dataDir: string;
  readonly trust?: readonly string[];
  readonly open?: readonly string[];
}

/** `nestor server firewall`. */
export async function printFirewall({ dataDir, trust = [], open = [] }: FirewallOptions): Promise<void> {
  const invalid = trust.find((text) => (canonicalIp(text) ?? parseBlock(text)) === undefined);
  if (invalid !== undefined)
    throw new UserError(`--trust ${invalid} is neither an IP address nor a network such as 10.0.0.0/24`);
  console.log(await firewallRules(terminalDialog, dataDir, trust, open));
}
