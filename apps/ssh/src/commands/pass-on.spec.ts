import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type ClusterAccess, readContext } from '#client';
import { systemClock, UserError } from '#machinery';
import { AgentClient } from '../connection/agent-client';
import { type SshMachines } from '../connection/ssh-machine';
import { type ClusterDescription } from '../protocol';
import { type Flag } from './command-line';
import { LaptopContexts } from './laptop-contexts';
import { passOn } from './pass-on';
import { type RemoteCommand } from './remote-command';

/** The hosts at which the laptop reaches the API. */
let mockResponding: string[];
jest.mock('./grant-access', () => ({
  ...jest.requireActual<object>('./grant-access'),
  tryApi: async ({ server }: ClusterAccess) =>
    mockResponding.includes(new URL(server).hostname) ? undefined : 'no route',
}));

const pem = (content: string): string => `-----BEGIN CERTIFICATE-----\n${content}\n-----END CERTIFICATE-----\n`;
const url = (host: string): string => `https://${host}:6443`;
const remembered = { a: 'root@10.0.0.1', b: 'root@10.0.0.2' };

let folder: string;
let output: string[];
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'nestor-pass-on-'));
  jest.replaceProperty(process, 'env', { KUBECONFIG: join(folder, 'config') });
  output = [];
  mockResponding = [];
});
afterEach(() => {
  jest.restoreAllMocks();
  rmSync(folder, { recursive: true });
});

async function addContext(host: string, name = 'prod', ca = 'ours'): Promise<void> {
  await (await LaptopContexts.read()).setAccess(name, { server: url(host), caPem: pem(ca), token: name }, remembered);
}

async function expectContext(host: string, destinations = remembered, name = 'prod'): Promise<void> {
  expect((await readContext({ context: name })).server).toBe(url(host));
  expect((await LaptopContexts.read()).find(name)?.destinations).toEqual(destinations);
}

/** What the server `a` says about its cluster after the command. */
function describeClusterAs(address: string, virtualAddress?: string): void {
  const self = { name: 'a', address, isServer: true, version: '0.4.0' };
  jest.spyOn(AgentClient.prototype, 'describeCluster').mockResolvedValue({
    self,
    machines: [self, { ...self, name: 'b', address: '10.0.0.2' }],
    apiUrl: url(virtualAddress ?? address),
    apiHosts: virtualAddress === undefined ? [] : [virtualAddress],
  } as unknown as ClusterDescription);
}

/** What it says before the command. Call this after `describeClusterAs`. */
function hadVirtualAddress(address: string): void {
  jest
    .spyOn(AgentClient.prototype, 'describeCluster')
    .mockResolvedValueOnce({ apiHosts: [address] } as unknown as ClusterDescription);
}

function run(destination: string, name: string, operands: string[], ...flags: Flag[]): Promise<void> {
  const facts = `role=server\ninstalled=nestor\nca=${btoa(pem('ours'))}`;
  const machines = { connect: async () => ({ name: destination, run: async () => facts }) };
  const command = { line: { name, operands, flags: [['--ssh', destination], ...flags] }, run: async () => undefined };
  const say = (text: string): void => void output.push(text);
  const dialog = { say, note: say, confirm: async () => true };
  return passOn(dialog, machines as unknown as SshMachines, command as unknown as RemoteCommand);
}

describe('after server repair at a new address, the context', () => {
  const moved = { ...remembered, a: 'root@10.0.0.21' };
  const repair = (...flags: Flag[]) => run(moved.a, 'server repair', [], ['--address', '10.0.0.21'], ...flags);
  beforeEach(() => describeClusterAs('10.0.0.21'));

  it('moves with its server, unlike the context of another cluster', async () => {
    await addContext('10.0.0.1');
    await addContext('10.0.0.1', 'other', 'theirs');
    await repair();
    await expectContext('10.0.0.21', moved);
    await expectContext('10.0.0.1', remembered, 'other');
  });

  it('only remembers the new destination if it uses another server', async () => {
    await addContext('10.0.0.2');
    await repair();
    await expectContext('10.0.0.2', moved);
  });

  it('stays with the original if the server belongs to a restored copy', async () => {
    await addContext('10.0.0.1');
    mockResponding = ['10.0.0.1'];
    await repair();
    await expectContext('10.0.0.1');
  });

  it('stays if a second context has the same CA', async () => {
    await addContext('10.0.0.1');
    await addContext('10.0.0.1', 'drill');
    await repair();
    await expectContext('10.0.0.1');
    await expectContext('10.0.0.1', remembered, 'drill');
  });

  it('stays in a dry run', async () => {
    await addContext('10.0.0.1');
    await repair(['--dry-run']);
    await expectContext('10.0.0.1');
  });

  it('stays, with a note, if the server cannot be asked', async () => {
    await addContext('10.0.0.1');
    jest.spyOn(AgentClient.prototype, 'describeCluster').mockRejectedValue(new UserError('connection lost'));
    await repair();
    expect(output).toEqual(['Note: cannot update the addresses in the context prod: connection lost']);
  });
});

describe('after a change of virtualAddress, the context', () => {
  const set = () => run(remembered.a, 'server config set', ['virtualAddress=10.0.0.100']);

  it.each([
    ['moves from a server', '10.0.0.2', '10.0.0.100'],
    ['moves from the former virtual address', '10.0.0.99', '10.0.0.100'],
    ['keeps a DNS name', 'api.example.com', 'api.example.com'],
    ['keeps a tunnel', '127.0.0.1', '127.0.0.1'],
  ])('%s', async (_, before, after) => {
    await addContext(before);
    describeClusterAs('10.0.0.1', '10.0.0.100');
    hadVirtualAddress('10.0.0.99');
    mockResponding = ['10.0.0.2', '10.0.0.99', '10.0.0.100', '127.0.0.1'];
    await set();
    await expectContext(after);
  });

  it('keeps its server if the laptop cannot reach the virtual address', async () => {
    await addContext('10.0.0.1');
    describeClusterAs('10.0.0.1', '10.0.0.100');
    let minutes = 0;
    jest.spyOn(systemClock, 'monotonic').mockImplementation(() => minutes++ * 600_000);
    await set();
    await expectContext('10.0.0.1');
    expect(output.join()).toMatch(/kubectl config set-cluster prod-\w+ --server https:..10.0.0.100:6443$/);
  });

  it.each([
    ['10.0.0.100', '10.0.0.1'],
    ['10.0.0.2', '10.0.0.2'],
  ])('at %s uses %s once the setting is unset', async (before, after) => {
    await addContext(before);
    describeClusterAs('10.0.0.1');
    hadVirtualAddress('10.0.0.100');
    mockResponding = ['10.0.0.1', '10.0.0.2', '10.0.0.100'];
    await run(remembered.a, 'server config unset', ['virtualAddress']);
    await expectContext(after);
  });
});
