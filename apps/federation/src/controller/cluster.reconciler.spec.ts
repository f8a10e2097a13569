import { resources } from '#api';
import { clusterFinalizer, clusters } from '#api/federation';
import { type ReconcilerRun, startReconciler } from '#testing';
import { resourceBindings } from '../api/resources';
import { MembersService } from '../members/members.service';
import { FakeFederation } from '../testing/fake-federation';
import { ClusterReconciler } from './cluster.reconciler';

const config = { statusIntervalMs: 1_000, failureThresholdMs: 3_000, successThresholdMs: 2_000 };

describe('a member cluster', () => {
  let federation: FakeFederation;
  let run: ReconcilerRun;
  const east = () => federation.control.get(clusters, 'east');
  const state = () => [
    east()?.status?.conditions?.find(({ type }) => type === 'Ready')?.reason,
    east()?.spec.taints?.map(({ effect }) => effect) ?? [],
  ];
  /** Lets the health be checked every second. */
  const pass = async (seconds: number) => {
    for (let second = 0; second < seconds; second++) {
      await federation.control.clock.advance(config.statusIntervalMs);
      await run.settled();
    }
  };

  beforeEach(async () => {
    federation = new FakeFederation();
    await federation.join('east');
    const { control } = federation;
    run = startReconciler(control, ClusterReconciler, { providers: [[MembersService, federation]], config });
    await run.settled();
  });
  afterEach(() => run.stop());

  it('gets taints when it has failed for the threshold, and loses them when it has responded for the other one', async () => {
    expect(state()[1]).toEqual([]);
    federation.lost.add('east');
    await pass(2);
    expect(state()[1]).toEqual([]);
    await pass(3);
    expect(state()).toEqual(['ClusterNotReachable', ['NoSchedule', 'NoExecute']]);
    federation.lost.clear();
    await pass(1);
    expect(state()[0]).toBe('ClusterNotReachable');
    await pass(3);
    expect(state()).toEqual(['ClusterReady', []]);
  });

  it('gets one warning for a PreferNoSchedule taint', async () => {
    const { control } = federation;
    const spec = { taints: [{ key: 'costly', effect: 'PreferNoSchedule' }] };
    await control.client.patch(clusters, { namespace: '', name: 'east' }, 'merge', { spec });
    await pass(3);
    expect(control.events).toEqual([
      expect.stringMatching(/^Warning IgnoredTaint .*costly:PreferNoSchedule has no effect/),
    ]);
  });

  it('leaves when no copies are left on it', async () => {
    const { client } = federation.control;
    const resource = { apiVersion: 'apps/v1', kind: 'Deployment', namespace: 'default', name: 'web' };
    const spec = { resource, clusters: [{ name: 'east' }] };
    await client.create(resourceBindings, { metadata: { namespace: 'default', name: 'web' }, spec });
    await client.delete(clusters, { namespace: '', name: 'east' });
    await pass(2);
    expect(east()?.metadata?.finalizers).toEqual([clusterFinalizer]);
    await client.delete(resourceBindings, { namespace: 'default', name: 'web' });
    await pass(1);
    expect(east()).toBeUndefined();
    expect(federation.control.list(resources.secrets)).toEqual([]);
  });
});
