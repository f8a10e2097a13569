import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { resources } from '#api';
import { createKubeconfigClient, loadKubeconfig } from '#client';
import { eventually } from '../../tools/eventually';
import { type ComposeProject } from './compose-project';

const root = join(__dirname, '../../..');
const CHANGES = 1000;

/** Runs examples/microservice from its sources. */
export function startExample(kubeconfig: string) {
  const words = ['--require', join(root, 'tools/jest/require-typescript.cjs'), 'examples/microservice/src/main.ts'];
  const child = spawn(process.execPath, words, { cwd: root, env: { ...process.env, KUBECONFIG: kubeconfig } });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (data) => (output += data));
  return { child, output: () => output };
}

/** The service of the gateway that publishes the events. Its identity in the Lease begins with the container's host name. */
async function findPublisher(project: ComposeProject): Promise<string> {
  const lease = ['lease/event-publisher', '--namespace=kube-system', '--output=jsonpath={.spec.holderIdentity}'];
  const holder = await project.kubectl('get', ...lease);
  for (const service of ['gateway-0', 'gateway-1'])
    if (holder.startsWith((await project.compose('ps', '--quiet', service)).slice(0, 12))) return service;
  throw new Error(`the publisher ${holder} is no gateway of the project`);
}

/** Changes a pod 1,000 times. Meanwhile a broker and the publishing gateway are killed, and then the other gateway. */
export async function expectExampleToGetEveryChange(project: ComposeProject): Promise<void> {
  const client = createKubeconfigClient(await loadKubeconfig({ kubeconfig: project.kubeconfig }), {
    userAgent: 'test',
  });
  const example = startExample(project.kubeconfig);
  const printed = () =>
    Array.from(example.output().matchAll(/^(\d+) MODIFIED default\/counter /gm), ([, revision]) => revision);
  // No scheduler takes it, so only this test changes it.
  const spec = { schedulerName: 'none', containers: [{ name: 'main', image: 'none' }] };
  const key = { namespace: 'default', name: 'counter' };
  try {
    await client.create(resources.pods, { metadata: key, spec });
    await eventually(() => expect(example.output()).toContain('ADDED default/counter'), 120_000);
    const publisher = await findPublisher(project);
    const other = publisher === 'gateway-0' ? 'gateway-1' : 'gateway-0';
    const kills = [];
    const written: (string | undefined)[] = [];
    for (let count = 1; count <= CHANGES; count++) {
      // Not awaited, so that the kills hit the writes.
      if (count === 300) kills.push(project.kill(publisher), project.kill('nats'));
      if (count === 700) kills.push(project.kill(other));
      // A repeated patch changes nothing, and responds with the revision of the first.
      const patch = { metadata: { labels: { count: String(count) } } };
      const pod = await eventually(() => client.patch(resources.pods, key, 'merge', patch), 90_000);
      written.push(pod.metadata?.resourceVersion);
    }
    await Promise.all(kills);
    await eventually(() => expect(printed().at(-1)).toBe(written.at(-1)), 90_000);
    expect(printed()).toEqual(written);
    expect(example.output()).toContain('"reconnect"');
  } finally {
    example.child.kill('SIGKILL');
    await eventually(() => client.delete(resources.pods, key), 90_000);
    await client.close();
  }
}
