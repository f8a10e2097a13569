/** @needs only-node */
import { type Type } from '@nestjs/common';
import { createTransportClient } from '#client';
import { alwaysLeader, createWatchInformerFactory, startController } from '#controller';
import { manifestsOf, startOperator } from '#operator';
import { Registry, silentLogger } from '#telemetry';
import { Cluster, type Scenario } from 'nestor/testing';
import { DaemonSetControllerModule } from '../../../apps/daemonset-controller';
import { DeploymentControllerModule } from '../../../apps/deployment-controller';
import { JobControllerModule } from '../../../apps/job-controller';
import { ReplicaSetControllerModule } from '../../../apps/replicaset-controller';
import { StatefulSetControllerModule } from '../../../apps/statefulset-controller';
import { SiteOperator } from '../../../examples/operator/src/operator';
import { Site } from '../../../examples/operator/src/site';
import { workload } from './objects';

/** Only ends tests that hang. Each has over a hundred runs, which a busy machine slows down tenfold. */
const PATIENCE_MS = 3_600_000;

jest.setTimeout(PATIENCE_MS);

/** Starts a controller of Nestor as an operator would be started: with caches that list and watch over HTTPS. */
function starterOf(name: string, module: Type<unknown>): Scenario['start'] {
  return async ({ connection, clock, random }) => {
    const effects = { clock, random, logger: silentLogger() };
    const client = createTransportClient(connection, effects);
    const informers = createWatchInformerFactory({ ...effects, client, connection });
    const killing = new AbortController();
    const recorder = () => ({ event: () => undefined });
    const shared = { ...effects, client, informers, recorder, actionRecorder: () => ({ record: () => undefined }) };
    const dependencies = { ...shared, elector: alwaysLeader(), metrics: new Registry() };
    const config = { clientAs: () => client };
    const controller = await startController({ name, module, dependencies, config, killed: killing.signal });
    return {
      isIdle: () => controller.isIdle?.() === true,
      kill: async () => {
        killing.abort();
        await controller.stop();
        await informers.stop();
      },
    };
  };
}

test.each([
  ['ReplicaSet', ReplicaSetControllerModule, { replicas: 2 }, { replicas: 1 }],
  ['Deployment', DeploymentControllerModule, { replicas: 1 }, { replicas: 2 }],
  ['StatefulSet', StatefulSetControllerModule, { replicas: 2 }, { replicas: 1 }],
  ['DaemonSet', DaemonSetControllerModule, {}, { revisionHistoryLimit: 1 }],
  ['Job', JobControllerModule, { completions: 2 }, { completions: 2, parallelism: 2 }],
])('no fault changes what the %s controller does', async (kind, module, first, second) => {
  const name = `${kind.toLowerCase()}-controller`;
  await using cluster = await Cluster.start({ without: [name], timeoutMs: PATIENCE_MS });
  const { runs } = await cluster.explore({
    start: starterOf(name, module),
    // After a 500 the controllers wait until their cache is current. A watch, unlike the bus, says so only in a bookmark each minute.
    settleTime: '2m',
    steps: {
      create: () => cluster.apply(workload(kind, 'a', {}, first)),
      change: () => cluster.apply(workload(kind, 'a', {}, second)),
      end: () => (kind === 'Job' ? undefined : cluster.delete(`${kind}/a`)),
    },
  });
  expect(runs).toBeGreaterThan(20);
});

test('no fault changes what the example operator does', async () => {
  await using cluster = await Cluster.start({ timeoutMs: PATIENCE_MS });
  await cluster.apply(manifestsOf(SiteOperator).filter(({ kind }) => kind === 'CustomResourceDefinition'));
  const sites = cluster.resource(Site);
  const { runs } = await cluster.explore({
    start: (options) => startOperator(SiteOperator, options),
    steps: {
      create: () => sites.apply('shop', { spec: { html: 'Hi' } }),
      change: () => sites.patch('shop', { spec: { html: 'Hello', replicas: 2, image: 'other' } }),
      damage: () => cluster.delete('configmap/shop'),
      delete: () => sites.delete('shop'),
    },
  });
  expect(runs).toBeGreaterThan(100);
});
