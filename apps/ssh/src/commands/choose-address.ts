import { isInCidr } from '#network';
import { type AgentClient } from '../connection/agent-client';
import { lookUpAddress } from '../connection/destination';
import { type Addresses } from '../protocol';

/** An address for documentation (RFC 5737), so that the machine's default route leads there. */
const OUTSIDE = '198.51.100.1';
const privateNetworks = ['10.0.0.0/8', '100.64.0.0/10', '169.254.0.0/16', '172.16.0.0/12', '192.168.0.0/16'];

export interface AddressFacts extends Addresses {
  /** The address under which the laptop knows the machine. */
  readonly dialed?: string;
  /** The address at which the machine has accepted the SSH connection. */
  readonly accepted?: string;
}

export interface AddressChoice {
  /** Undefined if the machine has no IPv4 address. Its own check reports that. */
  readonly address: string | undefined;
  /** Where clients reach the machine, if that is another address. */
  readonly publicAddress?: string;
}

const isPrivate = (address: string): boolean => privateNetworks.some((network) => isInCidr(address, network));

export function isPublic(address: string | undefined): boolean {
  return address !== undefined && !isPrivate(address) && !address.startsWith('127.');
}

/** @param given the value of `--address` */
export function chooseAddress({ all, routed, dialed, accepted }: AddressFacts, given?: string): AddressChoice {
  const address = given ?? [dialed, accepted, routed, all[0]].find((one) => one !== undefined && all.includes(one));
  if (address === undefined || !isPrivate(address)) return { address };
  // A provider forwards the dialed address to the machine's, or the laptop has come through a private network. A port that is forwarded
  // from loopback or from another private address, as to a virtual machine, says nothing about the other ports.
  return { address, publicAddress: [dialed, routed].find(isPublic) };
}

/** @param toward the address of a machine that this one must reach. Default: the internet */
export async function collectAddresses(agent: AgentClient, toward = OUTSIDE): Promise<AddressFacts> {
  const { machine } = agent;
  const [addresses, dialed] = await Promise.all([agent.listAddresses(toward), lookUpAddress(machine.destination)]);
  return { ...addresses, dialed, accepted: await machine.withShell(async (shell) => shell.serverAddress) };
}
