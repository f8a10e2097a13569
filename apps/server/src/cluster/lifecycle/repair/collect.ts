import { isIPv4 } from 'node:net';
import { readKnownServers, type ServerAddress } from '#cluster';
import { type LocalServer } from '../../../machine/local-server';
import { findStoreDamage, inspectOwnStore } from '../../../machine/store-files';
import { chooseAddress, type MaintenanceOptions } from '../setup/maintenance';
import { listOtherServers, readPool, refusal, surveyMembers, surveyPeers } from '../survey';
import { chooseSource, type RepairFacts } from './plan';

export interface RepairOptions extends MaintenanceOptions {
  /** `name=address`, separated by commas. */
  readonly servers?: string;
  readonly from?: string;
}

/** @throws UserError if a flag is invalid */
export async function collectRepair(local: LocalServer, options: RepairOptions): Promise<RepairFacts> {
  const { directory, self } = local;
  const { from } = options;
  const moves = parseMoves(options.servers, readKnownServers(directory, self));
  const address = await chooseAddress(local, options.address ?? moves.get(self.name));
  if ((moves.get(self.name) ?? address) !== address) throw refusal('--address and --servers differ for this server');
  if (from !== undefined && (!isIPv4(from) || from === address))
    throw refusal(`--from needs the IPv4 address of another server, not ${from}`);
  const known = listOtherServers(local);
  const others = known.map((one) => ({ ...one, address: moves.get(one.name) ?? one.address }));
  const store = await inspectOwnStore(directory);
  const peers = await surveyPeers(local, from === undefined ? others : [{ name: from, address: from }]);
  const hasFrom = from !== undefined;
  const source = chooseSource({ self, peers, hasFrom });
  return {
    self,
    address,
    moves,
    hasFrom,
    known,
    store,
    isMarkedDamaged: findStoreDamage(directory) !== undefined,
    peers,
    members: source && (await surveyMembers(directory, [source])),
    records: await readPool(directory, options.dryRun),
  };
}

/** @returns the new addresses by server name */
function parseMoves(text: string | undefined, known: readonly ServerAddress[]): Map<string, string> {
  const names = known.map(({ name }) => name);
  const moves = new Map<string, string>();
  for (const entry of text?.split(',') ?? []) {
    const [, name = '', address = ''] = /^(.*?)=(.*)$/.exec(entry) ?? [];
    if (!isIPv4(address)) throw refusal(`--servers needs entries such as ${names[0]}=10.0.0.21, not "${entry}"`);
    if (!names.includes(name)) throw refusal(`there is no server ${name}; there are ${names.join(', ')}`);
    if (moves.has(name) || [...moves.values()].includes(address))
      throw refusal(`--servers repeats the name or the address of ${entry}`);
    moves.set(name, address);
  }
  return moves;
}
