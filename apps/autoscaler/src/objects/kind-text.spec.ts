import { gunzipSync } from 'node:zlib';
import { type Job, type Pod, type Service, resources } from '#api';
import { type DeepReadonly, type KubernetesObject } from '#machinery';
import { deployment, node as aNode, pod as aPod } from '#testing';
import { kinds } from './kinds';
import { gzipFile } from './gzip-piece';
import { KindText } from './kind-text';

function textOf(kind: KindText, objects: readonly DeepReadonly<KubernetesObject>[]): string {
  Array.from(kind.update(objects));
  return gunzipSync(Buffer.concat([...gzipFile(kind.pieces())])).toString();
}

/** The samples of a family, without the labels that identify the object. */
function samplesOf(name: string, object: DeepReadonly<KubernetesObject>, resource: object): string[] {
  const kind = kinds.find((each) => each.resource === resource);
  if (kind === undefined) throw new Error('the kind has no metrics');
  const lines = textOf(new KindText(kind), [object]).split('\n');
  return lines.filter((line) => line.startsWith(`${name}{`)).map((line) => line.slice(name.length));
}

const pod = aPod('web-0').uid('u1').on('node-1').ip('10.0.0.7').ready('2026-01-01T00:00:10Z').build();

test('a sample has the labels that identify the object, then the labels of the metric', () => {
  expect(samplesOf('kube_pod_status_phase', pod, resources.pods)).toContain(
    '{namespace="default",pod="web-0",uid="u1",phase="Running"} 1',
  );
});

test('a phase has a sample for each possible value', () => {
  const values = samplesOf('kube_pod_status_phase', pod, resources.pods).map((line) => line.split('phase=')[1]);
  expect(values).toEqual(['"Pending"} 0', '"Succeeded"} 0', '"Failed"} 0', '"Unknown"} 0', '"Running"} 1']);
});

test('times are seconds since the epoch', () => {
  expect(samplesOf('kube_pod_status_ready_time', pod, resources.pods)).toEqual([expect.stringMatching(/ 1767225610$/)]);
});

test('special characters in label values are escaped', () => {
  const service: Service = { metadata: { name: 'a', namespace: 'b', uid: 'c' }, spec: { externalName: 'a"b\\c\nd' } };
  expect(samplesOf('kube_service_info', service, resources.services)[0]).toContain('external_name="a\\"b\\\\c\\nd"');
});

test('amounts of resources have a unit and a name that is valid in Prometheus', () => {
  const node = aNode('node-1').capacity({ cpu: '1500m', memory: '1Gi', 'example.com/gpu': '2', pods: '110' }).build();
  expect(samplesOf('kube_node_status_capacity', node, resources.nodes)).toEqual([
    '{node="node-1",resource="cpu",unit="core"} 1.5',
    '{node="node-1",resource="memory",unit="byte"} 1073741824',
    '{node="node-1",resource="example_com_gpu",unit="integer"} 2',
    '{node="node-1",resource="pods",unit="integer"} 110',
  ]);
});

test('the state of a container has a reason', () => {
  const crashing: Pod = {
    ...pod,
    status: {
      containerStatuses: [
        {
          name: 'main',
          image: 'image',
          imageID: 'id',
          ready: false,
          restartCount: 3,
          state: { waiting: { reason: 'CrashLoopBackOff' } },
          lastState: { terminated: { exitCode: 137, reason: 'OOMKilled' } },
        },
      ],
    },
  };
  const endOf = (name: string): string | undefined =>
    samplesOf(`kube_pod_container_status_${name}`, crashing, resources.pods)[0]?.split('uid="u1",')[1];
  expect(endOf('waiting_reason')).toBe('container="main",reason="CrashLoopBackOff"} 1');
  expect(endOf('last_terminated_reason')).toBe('container="main",reason="OOMKilled"} 1');
  expect(endOf('last_terminated_exitcode')).toBe('container="main"} 137');
  expect(endOf('restarts_total')).toBe('container="main"} 3');
  expect(endOf('running')).toBe('container="main"} 0');
});

test('an owner that is a controller is marked', () => {
  const owned = aPod('web-0').uid('u1').ownedBy(deployment('web')).build();
  const [line] = samplesOf('kube_pod_owner', owned, resources.pods);
  expect(line).toContain('owner_kind="Deployment",owner_name="web",owner_is_controller="true"');
});

test('a failed Job has its reason, or the number of failed pods if the reason is unknown', () => {
  const failed = (reason: string): string[] => {
    const job: Job = {
      metadata: { name: 'j', namespace: 'n' },
      status: { failed: 4, conditions: [{ type: 'Failed', status: 'True', reason }] },
    };
    return samplesOf('kube_job_status_failed', job, resources.jobs).filter((line) => !line.endsWith(' 0'));
  };
  expect(failed('DeadlineExceeded')).toEqual(['{namespace="n",job_name="j",reason="DeadlineExceeded"} 1']);
  expect(failed('PodFailurePolicy')).toEqual(['{namespace="n",job_name="j",reason=""} 4']);
});

test('each metric has its lines together, after one header', () => {
  const all = kinds.flatMap((kind) => kind.families.map(({ name }) => name));
  expect(new Set(all).size).toBe(all.length);
  const deployments = kinds.find(({ resource }) => resource === resources.deployments)!;
  const text = textOf(new KindText(deployments), [deployment('a').build(), deployment('b').build()]);
  const names = text
    .trimEnd()
    .split('\n')
    .map((line) => /^(?:# \w+ )?(\w+)/.exec(line)?.[1]);
  const changes = names.filter((name, index) => name !== names[index - 1]);
  expect(new Set(changes).size).toBe(changes.length);
});

test('a scrape writes only what has changed, and has no objects that are gone', () => {
  const kind = kinds.find(({ resource }) => resource === resources.pods)!;
  const family = { ...kind.families.find(({ name }) => name === 'kube_pod_status_phase')! };
  const samples = jest.spyOn(family, 'samples');
  const text = new KindText({ ...kind, families: [family] });
  const pods = Array.from({ length: 1000 }, (_, index) =>
    aPod(`web-${index}`).uid(index.toString(16).padStart(6, '0')).phase('Pending').build(),
  );
  const phases = (objects: typeof pods): string[] => {
    const lines = textOf(text, objects).split('\n');
    return lines
      .filter((line) => line.endsWith(' 1'))
      .map((line) => /pod="(.*?)".*phase="(.*?)"/.exec(line)!.slice(1).join());
  };
  expect(phases(pods)).toHaveLength(1000);
  samples.mockClear();
  const running = aPod('web-1').uid('000001').phase('Running').build();
  const now = phases([running, ...pods.slice(2)]);
  expect(now).toHaveLength(999);
  expect(now).toContain('web-1,Running');
  expect(samples.mock.calls.length).toBeLessThan(100);
});
