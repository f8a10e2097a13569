import { type ServerTask } from '../machine/server-task';
import { virtualAddressProblem } from './address-checks';

/** Competes with the other servers for the virtual address, if `cluster.yaml` has one. */
export const virtualAddressTask: ServerTask = {
  name: 'virtual-address',
  async start(server) {
    const address = server.config.options.virtualAddress;
    if (address === undefined) return {};
    const problem = virtualAddressProblem(address, server.self.address);
    if (problem !== undefined) return { status: () => ({ lines: [], problems: [problem] }) };
    const { VirtualAddress } = await import('./virtual-address.js');
    const candidate = new VirtualAddress(server, address);
    const running = candidate.run();
    return {
      stop: () => running,
      status: () => ({
        lines: candidate.isHeld ? [`${server.self.name} holds the virtual address ${address}`] : [],
        problems: candidate.problem === undefined ? [] : [candidate.problem],
      }),
    };
  },
};
