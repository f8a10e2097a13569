import { type Clock } from '#machinery';
import { type ContainerRuntime, type InterfaceStats, interfacesOfMachine } from '#runtime';
import { type NodeTraffic, type TrafficCounts } from '#bus/usage';

/** What the interfaces of the machine and of its pods have received and sent. */
export async function measureTraffic(
  runtime: Pick<ContainerRuntime, 'podStats'>,
  clock: Clock,
  machineInterfaces = interfacesOfMachine,
): Promise<NodeTraffic> {
  const [machine, pods] = await Promise.all([machineInterfaces(), runtime.podStats()]);
  return {
    time: clock.now(),
    machine: sumOf(machine),
    pods: pods
      .filter(({ interfaces }) => interfaces.length > 0)
      .map(({ pod, interfaces }) => ({
        namespace: pod.namespace,
        pod: pod.name,
        podUid: pod.uid,
        ...sumOf(interfaces),
      })),
  };
}

function sumOf(interfaces: readonly InterfaceStats[]): TrafficCounts {
  const sum = (field: 'receivedBytes' | 'sentBytes'): number =>
    interfaces.reduce((total, each) => total + each[field], 0);
  return { receivedBytes: sum('receivedBytes'), sentBytes: sum('sentBytes') };
}
