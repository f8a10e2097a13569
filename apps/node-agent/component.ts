import { resolve } from 'node:path';
import { peerNodes } from '#controller';
import { type Component, connect, holdHostMutex, SettingsError } from '#process';
import { type NodesDependencies, type RunningNodes } from './index';
import { settings } from './src/settings';

export const component: Component<typeof settings, NodesDependencies, RunningNodes> = {
  name: 'node-agent',
  description: 'runs the pods of a node',
  settings,
  async create(values, dependencies, context) {
    const { createNodeAgent, runAgents } = await import('./index.js');
    return runAgents(values, dependencies, context, createNodeAgent);
  },
  async check(values) {
    (await import('./index.js')).nodeConfigOf(values);
    const { providersOf, registryOptionsOf } = await import('#images');
    providersOf(values);
    registryOptionsOf(values, process.env);
  },
  async start(process) {
    const { CaFollower, inspectHost, joinCluster, nodeNamesOf, serveKubelet } = await import('./index.js');
    const { settings: values } = process;
    const lock = await holdHostMutex(`node-agent ${resolve(values.DATA_DIR)}`);
    if (lock === undefined) throw new Error(`another agent has the pods in ${values.DATA_DIR}`);
    process.add({ name: 'lock', stop: () => lock.release() });
    if (values.SHUTDOWN_GRACE_PERIOD >= values.SHUTDOWN_TIMEOUT) {
      throw new SettingsError(['SHUTDOWN_GRACE_PERIOD must be less than SHUTDOWN_TIMEOUT.']);
    }
    const { identity, followCa, ...joined } = await joinCluster(process);
    // Servers are few, and are upgraded while a gateway without these streams may be publishing.
    const isWorker = identity !== undefined && !values.RUNS_ON_SERVER;
    const components = await connect(process, identity, isWorker ? [peerNodes] : []);
    const host = await inspectHost(values, process);
    const nodes = {
      nodeNames: nodeNamesOf(values),
      hasRealPods: values.RUNTIME !== 'fake',
      runtimeFor: host.runtimes[values.RUNTIME],
    };
    const dependencies = { ...joined, ...nodes, components, host, isWorker };
    if (values.EXTERNAL_KUBELET) await serveKubelet(process, dependencies);
    else process.add(await this.create(values, dependencies, process));
    if (identity === undefined || followCa === undefined) return;
    process.add(new CaFollower(nodes.nodeNames[0]!, followCa, components.as(identity.readsAs, 'kubelet')));
  },
};
