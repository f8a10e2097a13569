import { podRules } from './packet-filter';

const facts = { table: 't', bridge: 'br', clusterCidr: '10.1.0.0/16', isMasqueraded: false, ports: [] };

test('forwards host ports to pods, from one address or all', () => {
  const port = { containerPort: 80, hostPort: 8080, podIp: '10.1.0.2' };
  const rules = podRules({
    ...facts,
    ports: [
      { ...port, protocol: 'TCP' },
      { ...port, protocol: 'UDP', hostIp: '192.0.2.1' },
    ],
  });
  expect(rules).toContain('fib daddr type local tcp dport 8080 dnat to 10.1.0.2:80');
  expect(rules).toContain('ip daddr 192.0.2.1 fib daddr type local udp dport 8080 dnat to 10.1.0.2:80');
});

test('forwards host ports to both addresses of a pod, unless they are for addresses of one family', () => {
  const port = { containerPort: 80, podIp: '10.1.0.2', podIpv6: 'fd00::2', protocol: 'TCP' as const };
  const rules = podRules({
    ...facts,
    ipv6ClusterCidr: 'fd00::/64',
    ports: [
      { ...port, hostPort: 1 },
      { ...port, hostPort: 2, hostIp: '0.0.0.0' },
      { ...port, hostPort: 3, hostIp: '::' },
      { ...port, hostPort: 4, hostIp: 'fd01::1' },
    ],
  });
  const local = 'ip6 daddr != ::1 fib daddr type local';
  expect(rules.match(/\S.* dnat to .*/g)).toEqual([
    'fib daddr type local tcp dport 1 dnat to 10.1.0.2:80',
    'fib daddr type local tcp dport 2 dnat to 10.1.0.2:80',
    `${local} tcp dport 1 dnat to [fd00::2]:80`,
    `${local} tcp dport 3 dnat to [fd00::2]:80`,
    'ip6 daddr fd01::1 fib daddr type local tcp dport 4 dnat to [fd00::2]:80',
  ]);
});

test('masquerades traffic to the outside only if asked to', () => {
  const rule = 'ip saddr 10.1.0.0/16 ip daddr != 10.1.0.0/16 masquerade';
  expect(podRules(facts)).not.toContain(rule);
  expect(podRules({ ...facts, isMasqueraded: true })).toContain(rule);
});
