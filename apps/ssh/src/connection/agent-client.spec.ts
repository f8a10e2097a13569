import { encodeMessage, type Job } from '../protocol';
import { AgentClient } from './agent-client';
import { type SshMachine } from './ssh-machine';

afterEach(() => jest.restoreAllMocks());

it.each([
  ['warns that the command may go on, if the first has not been sent', false],
  ['adds no warning, if the first has been sent on a new connection', true],
])('ends the process at the second Ctrl-C, and %s', async (_, hasReconnected) => {
  const kill = jest.spyOn(process, 'kill').mockReturnValue(true);
  const accepted = encodeMessage({ type: 'accepted' }).trim();
  async function* output(): AsyncGenerator<string> {
    yield accepted;
    process.emit('SIGINT');
    expect(kill).not.toHaveBeenCalled();
    if (hasReconnected) yield accepted;
    process.emit('SIGINT');
    yield encodeMessage({ type: 'exit', code: 1 }).trim();
  }
  const shell = { start: () => undefined, write: async () => undefined, output };
  const warnings: string[] = [];
  const machine = {
    name: 'root@a',
    dialog: { note: (text: string) => warnings.push(text) },
    expectBreak: () => undefined,
    withShell: (step: (...args: unknown[]) => Promise<void>) => step(shell, () => undefined),
  };
  await new AgentClient(machine as unknown as SshMachine, 'nestor').runJob({} as Job, () => undefined);
  expect(kill.mock.calls).toEqual([[process.pid, 'SIGINT']]);
  expect(warnings.some((text) => text.includes('may not have reached root@a'))).toBe(!hasReconnected);
});
