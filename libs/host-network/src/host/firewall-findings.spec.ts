import { adviseNftRules } from './firewall-findings';

function advise(rule: string, otherRule = ''): Promise<string | undefined> {
  const stdout = `table inet mine {
\tchain in {
\t\ttype filter hook input priority filter; policy drop;
\t\t${rule}
\t}
\tchain other {
\t\t${otherRule}
\t}
}`;
  return adviseNftRules(() => Promise.resolve({ code: 0, stdout, stderr: '' }), ['inet mine'], '10.244.0.0/16');
}

test.each([
  ['ip saddr 10.244.0.0/16 accept'],
  ['ip saddr 10.0.0.0/8 counter packets 3 bytes 180 accept'],
  ['ip saddr { 10.0.0.0/8, 192.168.0.0/16 } accept comment "private"'],
  ['iifname != "eth0" accept'],
  ['iifname != { "eth0", "eth1" } accept'],
  ['iifname "nst*" accept'],
  ['jump other', 'ip saddr 10.0.0.0/8 accept'],
])('is content with the rule %s', async (...[rule, otherRule]) => {
  expect(await advise(rule, otherRule)).toBeUndefined();
});

test.each([
  ['iifname != "eth0" tcp dport 22 accept'],
  ['iifname "wg*" accept'],
  ['iif "lo" accept'],
  ['ip saddr 10.244.0.0/24 accept'],
  ['ip saddr 10.0.0.0/8 tcp dport 22 accept'],
  ['ip6 saddr ::/0 accept'],
  ['ct state established,related accept', 'ip saddr 10.0.0.0/8 accept'],
])('advises to admit pods despite the rule %s', async (...[rule, otherRule]) => {
  expect(await advise(rule, otherRule)).toContain('nft insert rule inet mine in ip saddr 10.244.0.0/16 accept');
});
