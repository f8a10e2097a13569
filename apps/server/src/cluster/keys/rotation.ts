import { type CaRotation, rotationPhases, type RotationPhase } from '#pki';
import { type RotationState } from '#servers-api/operations';
import { stepOf } from './rotation-state';

/** The cluster, as a rotation needs it. A method rejects, and names the machine, if one does not do its part in time. */
export interface RotatedCluster {
  /** The state of each server, by name, once all of them are healthy. Null before its first rotation. */
  states(): Promise<ReadonlyMap<string, RotationState | null>>;
  /** Creates new CAs. Changes nothing. */
  begin(generation: number): Promise<CaRotation>;
  /** Resolves when the server's processes use the keys of the phase. */
  advance(server: string, rotation: CaRotation): Promise<void>;
  /** Resolves when all node agents use the keys of the phase. */
  moveNodes(rotation: CaRotation): Promise<void>;
  /** Removes the old CAs and the traces of the rotation from the API's objects. */
  cleanUp(rotation: CaRotation): Promise<void>;
}

/**
 * Begins a rotation, or resumes the one that the servers have stored. No server enters a phase before all machines have completed the
 * previous one. Servers go one at a time, so the store keeps its quorum. They go in the order of their names, so the first decides between
 * two commands that start at once.
 */
export async function rotate(cluster: RotatedCluster, until: RotationPhase): Promise<CaRotation> {
  let rotation = await resumeOrBegin(cluster);
  for (;;) {
    await moveServers(cluster, rotation);
    if (rotation.phase === 'done') return rotation;
    await cluster.moveNodes(rotation);
    // A server may have joined meanwhile.
    await moveServers(cluster, rotation);
    const index = rotationPhases.indexOf(rotation.phase);
    if (index >= rotationPhases.indexOf(until)) return rotation;
    if (rotation.phase === 'drop') await cluster.cleanUp(rotation);
    rotation = { ...rotation, phase: rotationPhases[index + 1]! };
  }
}

async function resumeOrBegin(cluster: RotatedCluster): Promise<CaRotation> {
  const states = [...(await cluster.states()).values()].sort((a, b) => stepOf(b) - stepOf(a));
  const [newest] = states;
  if (!newest) return cluster.begin(1);
  const isComplete = newest.phase === 'done' && states.every((state) => isAt(newest, state));
  return isComplete ? cluster.begin(newest.generation + 1) : newest;
}

async function moveServers(cluster: RotatedCluster, rotation: CaRotation): Promise<void> {
  for (;;) {
    const [server] = [...(await cluster.states())]
      .filter(([, state]) => !isAt(rotation, state))
      .map(([name]) => name)
      .sort();
    if (server === undefined) return;
    await cluster.advance(server, rotation);
  }
}

function isAt(rotation: CaRotation, state: RotationState | null): boolean {
  return stepOf(state) === stepOf(rotation) && state?.isLoaded === true;
}
