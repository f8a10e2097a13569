import { type Deployment, type Job, resources } from '#api';
import { formatTime } from '#machinery';
import { deployment, type FakeCluster, type ReconcilerRun, startReconciler } from '#testing';
import { propagationPolicies, resourceBindings } from '../api/resources';
import { type PropagationSpec } from '../api/types';
import { MembersService } from '../members/members.service';
import { FakeFederation } from '../testing/fake-federation';
import { PropagationReconciler } from './propagation.reconciler';

const key = 'default/web';
const weights = (east: number, west: number): PropagationSpec['placement'] => ({
  replicaScheduling: {
    replicaSchedulingType: 'Divided',
    replicaDivisionPreference: 'Weighted',
    weightPreference: {
      staticWeightList: [
        { targetCluster: { clusterNames: ['east'] }, weight: east },
        { targetCluster: { clusterNames: ['west'] }, weight: west },
      ],
    },
  },
});

describe('a Deployment with a policy', () => {
  let federation: FakeFederation;
  let members: readonly FakeCluster[];
  let run: ReconcilerRun;
  const replicas = () => members.map((member) => member.get(resources.deployments, key)?.spec?.replicas);
  const setReady = (member: FakeCluster | undefined, readyReplicas: number) =>
    member?.edit<Deployment>(resources.deployments, key, (copy) => {
      copy.status = { replicas: readyReplicas, readyReplicas, observedGeneration: copy.metadata?.generation ?? 0 };
    });
  const start = (): ReconcilerRun => {
    const dependencies = federation.control.dependencies();
    return startReconciler(federation.control, PropagationReconciler, {
      providers: [[MembersService, federation]],
      ...dependencies,
    });
  };
  beforeEach(async () => {
    federation = new FakeFederation();
    const { control } = federation;
    members = [await federation.join('east'), await federation.join('west')];
    control.add(deployment('web').replicas(3));
    run = start();
    const resourceSelectors = [{ apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' }];
    const metadata = { namespace: 'default', name: 'web' };
    await control.client.create(propagationPolicies, {
      metadata,
      spec: { resourceSelectors, placement: weights(2, 1) },
    });
    await run.settled();
  });
  afterEach(() => run.stop());

  it('is divided, and has the sum of the status of its copies', async () => {
    expect(replicas()).toEqual([2, 1]);
    setReady(members[0], 2);
    setReady(members[1], 1);
    federation.report('east', resources.deployments, { namespace: 'default', name: 'web' });
    await federation.control.clock.advance(1_000);
    await run.settled();
    expect(federation.control.get(resources.deployments, key)?.status?.readyReplicas).toBe(3);
  });

  it('keeps its replicas on a cluster until others are ready', async () => {
    setReady(members[0], 2);
    setReady(members[1], 1);
    const policy = { spec: { placement: weights(1, 2) } };
    await federation.control.client.patch(propagationPolicies, { namespace: 'default', name: 'web' }, 'merge', policy);
    await run.settled();
    expect(replicas()).toEqual([2, 2]);
    setReady(members[1], 2);
    federation.report('west', resources.deployments, { namespace: 'default', name: 'web' });
    await federation.control.clock.advance(1_000);
    await run.settled();
    expect(replicas()).toEqual([1, 2]);
  });

  it('takes over no object that somebody else has created on a cluster', async () => {
    const { control } = federation;
    const [, west] = members;
    const other = { ...deployment('db').build(), metadata: { namespace: 'default', name: 'db', labels: { own: '1' } } };
    west?.add(other);
    control.add(deployment('db'));
    const spec = { resourceSelectors: [{ apiVersion: 'apps/v1', kind: 'Deployment', name: 'db' }] };
    await control.client.create(propagationPolicies, { metadata: { namespace: 'default', name: 'db' }, spec });
    await run.settled();
    expect(west?.get(resources.deployments, 'default/db')?.metadata?.labels).toEqual({ own: '1' });
    expect(control.events[0]).toMatch(/^Warning SyncFailed Deployment\/db: .*cluster west.*exists/);
  });

  it('keeps its copies without the policy, also after a restart, until it is deleted', async () => {
    const { control } = federation;
    await control.client.delete(propagationPolicies, { namespace: 'default', name: 'web' });
    await run.settled();
    run.stop();
    run = start();
    await run.settled();
    expect(replicas()).toEqual([2, 1]);
    expect(control.list(resourceBindings)[0]?.status?.conditions).toContainEqual(
      expect.objectContaining({ reason: 'NoPolicy' }),
    );
    await control.client.delete(resources.deployments, { namespace: 'default', name: 'web' });
    await run.settled();
    expect(replicas()).toEqual([undefined, undefined]);
    expect(control.list(resourceBindings)).toEqual([]);
  });

  it('is placed although another policy has an invalid selector', async () => {
    const { control } = federation;
    const labelSelector = { matchExpressions: [{ key: 'app', operator: 'In' }] };
    const resourceSelectors = [{ apiVersion: 'apps/v1', kind: 'Deployment', labelSelector }];
    await control.client.create(propagationPolicies, {
      metadata: { namespace: 'default', name: 'bad' },
      spec: { resourceSelectors },
    });
    control.edit<Deployment>(resources.deployments, key, ({ spec }) => (spec!.replicas = 6));
    await run.settled();
    expect(replicas()).toEqual([4, 2]);
    expect(control.events).toContainEqual(expect.stringMatching(/^Warning InvalidSelector .*bad/));
  });

  it('warns of a policy that selects an unknown kind, and of no other', async () => {
    const { control } = federation;
    await control.client.create(propagationPolicies, {
      metadata: { namespace: 'default', name: 'typo' },
      spec: { resourceSelectors: [{ apiVersion: 'apps/v1', kind: 'Deploymnet' }] },
    });
    await run.settled();
    expect(control.events.filter((event) => event.includes('UnknownKind'))).toEqual([
      expect.stringMatching(/^Warning UnknownKind .*typo: the API has no kind Deploymnet in apps\/v1/),
    ]);
  });

  it('leaves its claim on a cluster when its policy is replaced, when it moves, and when it is deleted', async () => {
    const { control } = federation;
    const metadata = { namespace: 'default', name: 'data' };
    control.add(
      { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata },
      { apiVersion: 'v1', kind: 'ConfigMap', metadata },
    );
    control.edit<Deployment>(resources.deployments, key, ({ spec }) => {
      spec!.template.spec!.volumes = [
        { name: 'a', persistentVolumeClaim: { claimName: 'data' } },
        { name: 'b', configMap: { name: 'data' } },
      ];
    });
    const onEast = () =>
      [resources.persistentVolumeClaims, resources.configMaps].map(
        (kind) => members[0]?.get(kind, 'default/data')?.metadata?.uid,
      );
    const replacePolicy = async (old: string, name: string): Promise<void> => {
      await control.client.delete(propagationPolicies, { namespace: 'default', name: old });
      await run.settled();
      const spec = {
        propagateDeps: true,
        resourceSelectors: [{ apiVersion: 'apps/v1', kind: 'Deployment' }],
        placement: { clusterAffinity: { clusterNames: [name.split('-')[0]!] } },
        failover: { cluster: { purgeMode: 'Directly' as const } },
      };
      await control.client.create(propagationPolicies, { metadata: { namespace: 'default', name }, spec });
      await run.settled();
    };
    await replacePolicy('web', 'east-1');
    const [claim, configMap] = onEast();
    expect([claim, configMap]).not.toContain(undefined);
    await replacePolicy('east-1', 'east-2');
    expect(onEast()).toEqual([claim, configMap]);
    await replacePolicy('east-2', 'west');
    expect(onEast()).toEqual([claim, undefined]);
    await control.client.delete(resources.deployments, { namespace: 'default', name: 'web' });
    await run.settled();
    expect(onEast()).toEqual([claim, undefined]);
    await control.client.delete(resources.persistentVolumeClaims, metadata);
    await run.settled();
    expect(onEast()).toEqual([undefined, undefined]);
  });

  it('does not affect a Job, which ends with its copies, does not run again, and expires', async () => {
    const { control } = federation;
    const metadata = { namespace: 'default', name: 'once' };
    const job: Job = {
      apiVersion: 'batch/v1',
      kind: 'Job',
      metadata,
      spec: { template: {}, ttlSecondsAfterFinished: 60 },
    };
    control.add(job);
    const resourceSelectors = [{ apiVersion: 'batch/v1', kind: 'Job' }];
    await control.client.create(propagationPolicies, { metadata, spec: { resourceSelectors } });
    await run.settled();
    const report = async (name: string): Promise<void> => {
      federation.report(name, resources.jobs, metadata);
      await control.clock.advance(1_000);
      await run.settled();
    };
    const conditions = () => control.get(resources.jobs, 'default/once')?.status?.conditions?.map(({ type }) => type);
    const time = formatTime(control.clock.now());
    for (const [index, name] of ['east', 'west'].entries()) {
      expect(conditions()).toBeUndefined();
      members[index]?.edit<Job>(resources.jobs, 'default/once', (copy) => {
        expect(copy.spec?.ttlSecondsAfterFinished).toBeUndefined();
        const done = { type: 'Complete', status: 'True', lastTransitionTime: time };
        copy.status = { succeeded: 1, startTime: time, completionTime: time, conditions: [done] };
      });
      await report(name);
    }
    expect(conditions()).toEqual(['SuccessCriteriaMet', 'Complete']);
    await members[0]?.client.delete(resources.jobs, metadata);
    await report('east');
    expect(members[0]?.list(resources.jobs)).toEqual([]);
    await control.clock.advance(60_000);
    await run.settled();
    expect([control.list(resources.jobs), members[1]?.list(resources.jobs)]).toEqual([[], []]);
  });
});
