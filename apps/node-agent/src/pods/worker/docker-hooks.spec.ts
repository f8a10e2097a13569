import { type Pod } from '#api';
import { findCondition } from '#machinery';
import { encodeHookSteps, type HookStep, postStartCondition, survivesPostStartAnnotation } from '#pods';
import { AgentHarness } from '../../testing/agent-harness';

describe('a postStart hook with steps', () => {
  let harness: AgentHarness;
  /** Each as `USER COMMAND`. */
  let ran: string[];

  beforeEach(() => {
    harness = new AgentHarness();
    ran = [];
    const run = (user: string, command: readonly string[]): number => {
      ran.push(`${user} ${command.join(' ')}`);
      return command[0] === 'false' ? 1 : 0;
    };
    Object.assign(harness.runtime, {
      exec: async (_: string, { user = '', command }: HookStep) => run(user, command),
      execSync: async (_: string, command: string[]) => ({
        exitCode: run('own', command),
        stdout: Buffer.from('output'),
        stderr: Buffer.alloc(0),
        timedOut: false,
      }),
    });
  });
  afterEach(() => harness.stop());

  async function startWith(steps: readonly HookStep[], change?: (pod: Pod) => void): Promise<void> {
    await harness.start();
    harness.cluster.add(
      harness.pod('web', (pod) => {
        pod.metadata!.annotations = { [survivesPostStartAnnotation]: 'true' };
        pod.spec!.containers[0]!.lifecycle = { postStart: { exec: { command: encodeHookSteps(steps) } } };
        change?.(pod);
      }),
    );
    await harness.run(60_000);
  }
  const condition = () => findCondition(harness.status('web'), postStartCondition);

  it('runs each step as its user', async () => {
    await startWith([{ command: ['chown'], user: 'root' }, { command: ['warm'] }]);
    expect(ran).toEqual(['root chown', 'own warm']);
    expect(condition()).toBeUndefined();
  });

  it('ends at a step that fails, and leaves the container running', async () => {
    await startWith([{ command: ['false'] }, { command: ['warm'] }]);
    expect(ran).toEqual(['own false']);
    expect(harness.status('web').containerStatuses).toMatchObject([{ restartCount: 0, ready: true }]);
    expect(condition()).toMatchObject({ reason: 'Failed', message: "command 'false' exited with 1: output" });
  });

  it('does not override the user of a security context', async () => {
    await startWith([{ command: ['chown'], user: 'root' }], (pod) => (pod.spec!.securityContext = { runAsUser: 1000 }));
    expect(ran).toEqual([]);
    expect(condition()?.message).toContain('cannot run as root');
  });
});
