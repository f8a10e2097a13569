import { type Service } from '#api';
import { computeServiceRules } from '#network';
import { silentLogger } from '#telemetry';
import { FakeCluster, node, service } from '#testing';
import { MachinePorts } from './machine-ports';

it.each([
  ["omits a reserved port of the node's address, although nothing listens", '192.0.2.1', 443, false],
  ['omits a reserved port of the virtual address', '192.0.2.100', 443, false],
  ['omits a cluster IP', '10.96.0.10', 53, false],
  ['keeps a reserved port of another address', '198.51.100.7', 443, true],
  ["keeps a free port of the node's address", '192.0.2.1', 4, true],
])('for a stored Service with an external IP, the proxy %s', async (_, ip, port, isForwarded) => {
  const built = service('web').build();
  const web: Service = { ...built, spec: { ...built.spec, externalIPs: [ip], ports: [{ port }] } };
  const { informers, clock } = new FakeCluster().add(web, node('here').address('192.0.2.1'));
  const event = jest.fn();
  const machine = new MachinePorts(
    {
      nodeNames: ['here'],
      cidrs: ['10.96.0.0/16'],
      reservedPorts: ['443/TCP'],
      virtualAddress: '192.0.2.100',
      runtimeBindsPorts: false,
    },
    { informers, clock, logger: silentLogger(), recorder: () => ({ event }) },
  );
  await informers.synced();
  await machine.update();
  await machine.update();
  const { rules } = computeServiceRules([web], [], { localNodes: new Set(), isOffLimits: machine.isOffLimits });
  expect(rules[0]?.externalIps).toEqual(isForwarded ? [ip] : []);
  expect(event).toHaveBeenCalledTimes(isForwarded ? 0 : 1);
});
