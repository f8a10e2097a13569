import { setUpConnections } from '#process/lookups';
import { protectConsole } from '#terminal';
import { runCli } from './src/cli/cli';

const EXIT_GRACE_MS = 2_000;

// Keep running when the reader of the output exits, as in `nestor up | head`, or the output is a file on a full disk.
for (const stream of [process.stdout, process.stderr]) stream.on('error', ignoreLostOutput);

function ignoreLostOutput(this: NodeJS.WriteStream, error: NodeJS.ErrnoException): void {
  // The terminal was closed. A command that handles SIGHUP still has to clean up.
  if (this.isTTY && error.code === 'EIO') return;
  if (!['EPIPE', 'ENOSPC', 'EDQUOT'].includes(error.code ?? '')) throw error;
}

protectConsole();
setUpConnections();

const [, , command, subcommand] = process.argv;
void runCli(process.argv).then((exitCode) => {
  process.exitCode = exitCode;
  const exitSoon = (): void => void setTimeout(() => process.exit(), EXIT_GRACE_MS).unref();
  // Sockets and timers that a failed start left open must not keep the process alive.
  if (exitCode !== 0) exitSoon();
  // grpc-js cannot cancel an attempt to connect to a lost server, which takes two minutes. A slow reader still gets all output.
  else if (command === 'server' || (command === 'remote' && subcommand === 'agent')) process.stdout.write('', exitSoon);
});
