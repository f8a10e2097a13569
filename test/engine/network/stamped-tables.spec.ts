/** @needs root */
import { createPolicyHost } from '#host-network';
import { renderNft, renderNftChange } from '#network';
import { HostsLab } from './hosts-lab';

const name = 'nestor-lab/policies';
const table = `ip ${name}`;
const dropping = (port: number) => ({
  family: 'ip' as const,
  name,
  chains: new Map([['ports', { rules: [`tcp dport ${port} drop`] }]]),
  sets: new Map(),
});

describe('a table of nftables', () => {
  let lab: HostsLab;
  beforeAll(async () => {
    lab = await HostsLab.create(1, false);
  });
  afterAll(() => lab.destroy());

  test.each<[string, (saved: string) => string]>([
    ['flushed the ruleset', () => 'flush ruleset\n'],
    ['flushed the table', () => `flush table ${table}\n`],
    ['loaded a saved ruleset', (saved) => `flush ruleset\n${saved}`],
  ])('is known to be outdated after another program has %s', async (_what, script) => {
    const run = lab.run(lab.hosts[0]!.name);
    const host = createPolicyHost({ cluster: 'lab', run });
    await host.apply(renderNft(dropping(1)));
    const { stdout: saved } = await run(['nft', 'list', 'ruleset']);
    await host.apply(renderNftChange(dropping(1), dropping(2)));
    expect(await host.isCurrent(table)).toBe(true);
    expect(await run(['nft', '-f', '-'], script(saved))).toMatchObject({ code: 0 });
    expect(await host.isCurrent(table)).toBe(false);
  });
});
