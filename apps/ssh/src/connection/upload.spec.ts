import { type SshMachine } from './ssh-machine';
import { uploadFile } from './upload';

const file = { path: 'nestor.tar.gz', sha256: 'abc', bytes: 1 };

afterEach(() => jest.restoreAllMocks());

it('says how to continue after Ctrl-C, and lets the signal end the process', async () => {
  const kill = jest.spyOn(process, 'kill').mockReturnValue(true);
  const note = jest.fn();
  const withShell = async () => process.emit('SIGINT');
  const machine = { name: 'root@a', dialog: { note }, withShell, run: async () => file.sha256 };
  await uploadFile(machine as unknown as SshMachine, file, 'nestor.tar.gz', 'Nestor');
  expect(note.mock.calls).toEqual([[expect.stringMatching(/copying Nestor to root@a[^]*run the same command again/)]]);
  expect(kill.mock.calls).toEqual([[process.pid, 'SIGINT']]);
});

it('stops listening for Ctrl-C when the copy has ended', async () => {
  const listeners = process.listenerCount('SIGINT');
  const machine = { withShell: async () => undefined, run: async () => file.sha256 };
  await uploadFile(machine as unknown as SshMachine, file, 'nestor.tar.gz', 'Nestor');
  expect(process.listenerCount('SIGINT')).toBe(listeners);
});
