import { resources } from '#api';
import { node } from '#testing';
import { AgentHarness } from '../testing/agent-harness';

describe('the addresses of pods', () => {
  let harness: AgentHarness;
  const addresses = (name: string): string | undefined =>
    harness
      .status(name)
      .podIPs?.map(({ ip }) => ip)
      .join() || undefined;
  const addNode = (name: string, ...podCIDRs: string[]): unknown =>
    harness.cluster.add(node(name).with((object) => (object.spec = { podCIDR: podCIDRs[0], podCIDRs })));
  const replaceNode = (...podCIDRs: string[]): void => {
    harness.cluster.remove(resources.nodes, 'n1');
    addNode('n1', ...podCIDRs);
  };

  beforeEach(async () => {
    harness = new AgentHarness();
    addNode('n1', '10.0.1.0/24', 'fd00:1::/64');
    await harness.start({ hasIpv6: true });
    harness.cluster.add(harness.pod('old'));
    await harness.run(1000);
    harness.runtime.takeCalls();
  });
  afterEach(() => harness.stop());

  it.each([
    ['10.0.2.0/24', 'fd00:2::/64', /^10\.0\.2\.\d,fd00:2::\d$/],
    ['10.0.1.0/24', 'fd00:2::/64', /^10\.0\.1\.\d,fd00:2::\d$/],
  ])('move to the new ranges %s and %s after a graceful stop', async (ipv4, ipv6, expected) => {
    replaceNode(ipv4, ipv6);
    await harness.run(5000);
    expect(harness.runtime.takeCalls().slice(0, 2)).toEqual(['stop main 30s', 'stop-sandbox s1']);
    expect(addresses('old')).toMatch(expected);
    expect(harness.status('old').containerStatuses).toMatchObject([{ ready: true, restartCount: 1 }]);
  });

  it('move to ranges that the node got while its agent was down', async () => {
    await harness.agent?.stop();
    replaceNode('10.0.2.0/24', 'fd00:2::/64');
    await harness.start({ hasIpv6: true });
    await harness.run(5000);
    expect(addresses('old')).toBe('10.0.2.2,fd00:2::2');
  });

  it('are not allocated while the node is deleted, and stay if it returns with its ranges', async () => {
    harness.cluster.remove(resources.nodes, 'n1');
    await harness.run(100);
    harness.cluster.add(harness.pod('new'));
    await harness.run(1000);
    expect(harness.runtime.takeCalls()).toEqual([]);
    addNode('n1', '10.0.1.0/24', 'fd00:1::/64');
    await harness.run(1000);
    expect(harness.runtime.takeCalls()).toEqual(['sandbox new', 'create main', 'start main']);
    expect(['old', 'new'].map(addresses)).toEqual(['10.0.1.2,fd00:1::2', '10.0.1.3,fd00:1::3']);
  });

  it('are given up if an older node has the range', async () => {
    addNode('other', '10.0.0.0/23');
    replaceNode('10.0.1.0/24', 'fd00:1::/64');
    harness.cluster.add(harness.pod('new'));
    await harness.run(5000);
    expect(harness.runtime.takeCalls()).toEqual(['stop main 30s', 'stop-sandbox s1']);
    expect(['old', 'new'].map(addresses)).toEqual([undefined, undefined]);
    const ready = harness.cluster.get(resources.nodes, 'n1')?.status?.conditions?.find(({ type }) => type === 'Ready');
    expect(ready?.message).toContain('the podCIDRs overlap with node other');
  });

  it('go to a new sandbox only after the containers of a dead one have stopped', async () => {
    const { runtime } = harness;
    runtime.sandboxes.get('s1')!.state = 'not-ready';
    await harness.run(35_000);
    expect(runtime.takeCalls().slice(0, 2)).toEqual(['stop main 30s', expect.stringMatching(/^sandbox old/)]);
  });

  it('do not go to other pods after a reboot', async () => {
    await harness.agent?.stop();
    await harness.runtime.stopSandbox('s1');
    harness.cluster.edit(resources.pods, 'default/old', ({ status }) => (status!.podIP = '10.0.1.9'));
    await harness.start({ hasIpv6: true });
    await harness.run(5000);
    expect(addresses('old')).toBe('10.0.1.9,fd00:1::9');
  });
});
