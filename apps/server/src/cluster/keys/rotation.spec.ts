import { type CaRotation } from '#pki';
import { type RotationState } from '#servers-api/operations';
import { rotate, type RotatedCluster } from './rotation';
import { objectionTo, stepOf } from './rotation-state';

/** Three servers and a worker. Fails if two machines are ever more than one phase apart. */
class Cluster implements RotatedCluster {
  readonly servers = new Map<string, RotationState | null>(['b', 'a', 'c'].map((name) => [name, null]));
  /** The phase that each machine's processes use. */
  readonly loaded: Record<string, number> = { a: 0, b: 0, c: 0, worker: 0 };
  begun = 0;
  isWorkerDown = false;
  stepsUntilInterruption = Infinity;

  states(): Promise<typeof this.servers> {
    return Promise.resolve(new Map(this.servers));
  }

  begin(generation: number): Promise<CaRotation> {
    const ca = { oldPem: '', next: { certificatePem: '', keyPem: '' }, crossPem: String(++this.begun) };
    return Promise.resolve({ generation, phase: 'trust', cas: { ca } });
  }

  async advance(server: string, rotation: CaRotation): Promise<void> {
    expect(objectionTo(rotation, this.servers.get(server) ?? undefined)).toBeUndefined();
    this.servers.set(server, { ...rotation, isLoaded: false });
    await this.load(server, rotation);
    this.servers.set(server, { ...rotation, isLoaded: true });
  }

  moveNodes(rotation: CaRotation): Promise<void> {
    return this.isWorkerDown ? Promise.reject(new Error('worker is down')) : this.load('worker', rotation);
  }

  cleanUp(rotation: CaRotation): Promise<void> {
    return this.load('worker', { ...rotation, phase: 'done' });
  }

  phases(): unknown[] {
    return [...this.servers.values()].map((state) => state && `${state.generation} ${state.phase}`);
  }

  private load(machine: string, rotation: CaRotation): Promise<void> {
    if (this.stepsUntilInterruption-- === 0) return Promise.reject(new Error('interrupted'));
    this.loaded[machine] = Math.max(this.loaded[machine]!, stepOf(rotation));
    const steps = Object.values(this.loaded);
    expect(Math.max(...steps) - Math.min(...steps)).toBeLessThanOrEqual(1);
    return Promise.resolve();
  }
}

describe('rotate', () => {
  it.each([...Array(16).keys()])('resumes the same rotation after an interruption at step %d', async (step) => {
    const cluster = new Cluster();
    cluster.stepsUntilInterruption = step;
    await expect(rotate(cluster, 'done')).rejects.toThrow('interrupted');
    await rotate(cluster, 'done');
    expect([cluster.begun, cluster.phases()]).toEqual([1, Array(3).fill('1 done')]);
  });

  it('keeps the old CA while a node has not followed', async () => {
    const cluster = new Cluster();
    await rotate(cluster, 'reissue');
    cluster.isWorkerDown = true;
    await expect(rotate(cluster, 'done')).rejects.toThrow('worker is down');
    expect(cluster.phases()).toEqual(Array(3).fill('1 reissue'));
  });

  it('begins another rotation after a complete one', async () => {
    const cluster = new Cluster();
    await rotate(cluster, 'done');
    await rotate(cluster, 'trust');
    expect(cluster.phases()).toEqual(Array(3).fill('2 trust'));
  });

  it('lets no server mix two rotations, go back or skip a phase', async () => {
    const cluster = new Cluster();
    const [one, other] = [await cluster.begin(1), await cluster.begin(1)];
    expect(objectionTo(other, one)).toContain('another rotation');
    expect(objectionTo(one, { ...one, phase: 'reissue' })).toContain('later phase');
    expect(objectionTo({ ...one, phase: 'drop' }, one)).toContain('missed a phase');
  });
});
