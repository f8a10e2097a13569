import { Command, type CommandEnd } from './command';
import { FakeBrowser, settled } from './environment.fixture';

function start(response = {}) {
  const browser = new FakeBrowser(() => response);
  const output: string[] = [];
  const ends: CommandEnd[] = [];
  const options = {
    namespace: 'shop',
    pod: 'web',
    container: 'app',
    command: ['sh', '-c', 'a&b'],
    tty: true,
    stdin: true,
  };
  const command = new Command(browser.client, options, {
    onOutput: (bytes, stream) => output.push(`${stream}: ${new TextDecoder().decode(bytes)}`),
    onEnd: (end) => ends.push(end),
  });
  return { command, socket: browser.lastSocket, output, ends };
}

describe('Command', () => {
  it('asks for the command with its arguments', () => {
    const { socket } = start();
    expect(socket.path).toContain('/kubernetes/api/v1/namespaces/shop/pods/web/exec?');
    expect(socket.query.getAll('command')).toEqual(['sh', '-c', 'a&b']);
    expect(socket.protocols[0]).toBe('v5.channel.k8s.io');
  });

  it('sends input and sizes on their channels', () => {
    const { command, socket } = start();
    command.write('lost before the connection is open');
    socket.open('v5.channel.k8s.io');
    command.write('ls');
    command.resize(80, 24);
    const sent = socket.sent.map((message) => `${message[0]} ${Buffer.from(message.subarray(1)).toString('latin1')}`);
    expect(sent).toEqual(['0 ls', '4 {"Width":80,"Height":24}']);
  });

  it('splits long input', () => {
    const { command, socket } = start();
    socket.open('v5.channel.k8s.io');
    command.write('x'.repeat(100_000));
    expect(socket.sent.map(({ length }) => length)).toEqual([32769, 32769, 32769, 1697]);
  });

  it.each<[string, string, CommandEnd]>([
    ['success', '{"kind":"Status","status":"Success"}', { type: 'exited', code: 0 }],
    [
      'an exit code',
      '{"status":"Failure","reason":"NonZeroExitCode","details":{"causes":[{"reason":"ExitCode","message":"3"}]}}',
      { type: 'exited', code: 3 },
    ],
    ['a failure', '{"status":"Failure","message":"no such file"}', { type: 'failed', message: 'no such file' }],
    ['plain text', 'container has gone', { type: 'failed', message: 'container has gone' }],
  ])('reports %s', (_name, message, end) => {
    const { socket, output, ends } = start();
    socket.open('v5.channel.k8s.io');
    socket.receive(1);
    socket.receive(1, 'hello');
    socket.receive(3, message);
    socket.end();
    expect(output).toEqual(['stdout: hello']);
    expect(ends).toEqual([end]);
  });

  it('reports a broken connection', () => {
    const { socket, ends } = start();
    socket.open('v5.channel.k8s.io');
    socket.end(1006);
    expect(ends).toEqual([{ type: 'disconnected' }]);
  });

  it('finds out why a connection was refused', async () => {
    const { socket, ends } = start({ kind: 'Status', code: 404, message: 'pods "web" not found' });
    socket.end(1006);
    await settled();
    expect(ends).toEqual([{ type: 'failed', message: 'pods "web" not found' }]);
  });
});
