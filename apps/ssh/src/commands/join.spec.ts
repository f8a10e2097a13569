import { version } from '#cluster';
import { AgentClient } from '../connection/agent-client';
import { type SshMachines } from '../connection/ssh-machine';
import { type ClusterDescription } from '../protocol';
import { type Flag } from './command-line';
import { joinOverSsh } from './join';
import { type MachineFacts } from './machine-facts';
import { type RemoteCommand } from './remote-command';
import { describeFirewall, setUpMachine } from './set-up-machine';

jest.mock('./set-up-machine', () => ({ ...jest.requireActual<object>('./set-up-machine'), setUpMachine: jest.fn() }));
jest.mock('./remote-command', () => ({ readFromCommand: async () => 'nestor node join --token a' }));
jest.mock('./choose-address', () => ({
  ...jest.requireActual<object>('./choose-address'),
  collectAddresses: async () => ({ all: ['10.0.0.2'], routed: '10.0.0.2' }),
  chooseAddress: () => ({}),
}));

afterEach(() => jest.restoreAllMocks());

/** Joins an empty machine. Resolves with what the plan says, and with the notes after the join. */
async function join(
  role: 'server' | 'worker',
  hasFirewall: boolean,
  cluster: Flag = ['--via', 'root@first'],
  serverUses: ClusterDescription['serverUses'] = [],
  address = '10.0.0.2',
) {
  const self = { name: 'first', address: '10.0.0.1', isServer: true, version };
  jest.spyOn(AgentClient.prototype, 'describeCluster').mockResolvedValue({
    self,
    machines: [self],
    publicAddresses: [],
    hasFirewall,
    serverUses,
  } as unknown as ClusterDescription);
  let plan = '';
  let riskNames: string[] = [];
  jest.mocked(setUpMachine).mockImplementation(async (_machine, _facts, _line, { effects, risks = [] }) => {
    riskNames = risks.map(({ name }) => name);
    plan = effects.join('\n');
    return { agent: {} as AgentClient, options: {} };
  });
  const notes: string[] = [];
  const say = (text: string): void => void notes.push(text);
  const dialog = { say, note: say, confirm: async () => true };
  const connect = async (name: string) => ({
    name,
    dialog,
    run: async () => (name === 'root@first' ? 'role=server' : `addresses=2: eth0 inet ${address}/24`),
  });
  const command = { line: { operands: [], flags: [['--ssh', 'root@new'], cluster] }, run: async () => undefined };
  await joinOverSsh(dialog, { connect } as unknown as SshMachines, command as unknown as RemoteCommand, role);
  return { plan, riskNames, notes: notes.join('\n') };
}

it("says before and after a worker's join that the servers' firewall does not protect it", async () => {
  const { plan, notes } = await join('worker', true);
  expect(plan).toContain('loads no firewall');
  expect(notes).toMatch(/root@new has no firewall[^]*nestor server firewall --ssh root@first/);
});

it.each([
  ['worker', true, '203.0.113.7', ['open-worker:203.0.113.7']],
  ['worker', true, '10.0.0.2', []],
  ['worker', false, '203.0.113.7', []],
  ['server', true, '203.0.113.7', []],
] as const)(
  'gives a %s, with the setting firewall %s, at %s the risks %j',
  async (role, hasFirewall, address, names) => {
    expect((await join(role, hasFirewall, undefined, [], address)).riskNames).toEqual(names);
  },
);

it('says that a worker has no firewall also if a token leaves it unknown whether the servers have a firewall', async () => {
  const { notes } = await join('worker', false, ['--token', 'a']);
  expect(notes).toMatch(/root@new has no firewall[^]*nestor server firewall --ssh <server>/);
});

it.each([
  ['server', true],
  ['worker', false],
] as const)('says nothing of that to a %s of a cluster whose setting firewall is %s', async (role, hasFirewall) => {
  const { plan, notes } = await join(role, hasFirewall);
  expect(plan + notes).not.toContain('no firewall');
});

it.each([
  ['VXLAN', 'the ingress and those'],
  ['WireGuard', 'the ingress, WireGuard and those'],
] as const)('names the ports that the firewall leaves open with the overlay %s', async (overlay, ports) => {
  const { plan } = await join('server', true, undefined, [overlay]);
  expect(plan).toContain(ports);
});

it("says that the firewall keeps the administrator's own tunnels open, if the machine has wg", () => {
  const facts = { programs: ['wg'] } as unknown as MachineFacts;
  expect(describeFirewall(false, facts)).toContain('any WireGuard tunnels of your own');
});
