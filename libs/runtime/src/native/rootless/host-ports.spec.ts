import { silentLogger } from '#telemetry';
import { HostPorts } from './host-ports';

it('reports a refused port to its own pod when two pods start together', async () => {
  const ports = new HostPorts(
    {
      open: async (_, { port }) =>
        port === 80 ? Promise.reject(new Error('EACCES')) : { port, close: () => undefined },
    },
    silentLogger(),
  );
  const mappings = [8080, 80].map((hostPort, index) => ({
    podIp: `10.0.0.${index}`,
    hostPort,
    containerPort: 1,
    protocol: 'TCP' as const,
  }));
  await Promise.all([ports.follow(mappings), ports.follow(mappings)]);
  expect(() => ports.check('10.0.0.0')).not.toThrow();
  expect(() => ports.check('10.0.0.1')).toThrow('cannot open host port: EACCES');
});
