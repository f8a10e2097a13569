/** @needs root crun runc */
import { rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { NestorCluster } from '../tools/nestor';
import { linkPrograms } from '../tools/programs';
import { isLong, onlyInLongRun } from '../tools/run-settings';
import { describeBadPods } from './bad-pods';
import { describeExamples } from './examples';
import { nativeMachine } from './machines';
import { describeMainJob } from './main-job';

/** Each machine lacks some programs (`missing`), which determines the OCI runtime that Nestor uses (`made`). */
const machines: readonly { id: string; name: string; missing: RegExp; made: RegExp }[] = [
  { id: 'crun', name: 'crun', missing: /^docker/, made: /Runtime +native \(crun \d/ },
  { id: 'runc', name: 'runc', missing: /^(docker.*|crun)$/, made: /Runtime +native \(runc \d/ },
  {
    id: 'own',
    name: "Nestor's launcher",
    missing: /^(docker.*|crun|runc|conmon)$/,
    made: /Runtime +native \(launcher \d/,
  },
];

function describeMachine({ id, missing, made }: (typeof machines)[number]): void {
  describe('a Deployment from apply to purge, on the native runtime', () => {
    const programs = join(tmpdir(), `nestor-programs-${process.pid}-${id}`);
    const cluster = new NestorCluster({ runtime: 'native', env: { PATH: programs } }, 'v36');
    beforeAll(() => linkPrograms(programs, missing));

    it('reports the runtime in nestor status', async () => {
      expect((await cluster.nestor('status')).stdout).toMatch(made);
      expect(await cluster.kubectl('get', 'nodes', '-o', 'wide')).toContain('native://');
    });

    // With runc, the contract tests of the runtime cover what these need.
    if (id !== 'runc') {
      onlyInLongRun(() =>
        describe('the examples', () => {
          describeExamples(cluster);
        }),
      );
      describe('pods that cannot run', () => {
        describeBadPods(cluster);
      });
    }

    // main-job-auto.spec.ts runs it on the native runtime, too.
    if (isLong) describeMainJob(nativeMachine(cluster));
    else {
      beforeAll(() => cluster.up());
      afterAll(() => cluster.purge());
    }
    afterAll(() => rmSync(programs, { recursive: true }));
  });
}

// Other suites run their pods on crun or runc.
describe.each(machines)('with $name', (machine) => {
  onlyInLongRun(() => describeMachine(machine), machine.id !== 'own');
});
