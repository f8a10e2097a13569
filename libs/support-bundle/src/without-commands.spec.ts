import { logWithoutCommands, withoutCommands } from './without-commands';

it.each([
  [
    'Readiness probe failed: command timed out: "redis-cli -a pw" timed out after 1s',
    'Readiness probe failed: command timed out: ***',
  ],
  ['Liveness probe failed: + mysql\n-ppw', 'Liveness probe failed: ***'],
  ['Startup probe warning: Probe terminated redirects, Response body: pw', 'Startup probe warning: ***'],
  [
    'Startup probe failed: Get "http://10.0.0.2:80/pw?k=\\"pw": EOF',
    'Startup probe failed: Get "http://10.0.0.2:80/***": EOF',
  ],
  [
    'Startup probe failed: HTTP probe failed with statuscode: 500',
    'Startup probe failed: HTTP probe failed with statuscode: 500',
  ],
  ["command 'sh -c echo \"a\"\nmysql -p'pw'' exited with 1: pw\nis wrong", 'command *** exited with 1'],
  ['the pre hook of pod a/db failed: pw is wrong', 'the pre hook of pod a/db failed: ***'],
  ['cannot start: exec: "mysql -ppw": not found', 'cannot start: exec: ***'],
  ['/exec/a/b/c?command=mysql&command=-ppw&output=1', '/exec/a/b/c?command=***&command=***&output=1'],
])('leaves no command in %j, as a message and in a log', (message, expected) => {
  const log = (text: string): string => `host1: ${JSON.stringify({ err: { message: text }, pod: 'db' })}\nnext\n`;
  expect(withoutCommands(message)).toBe(expected);
  expect(logWithoutCommands(log(message))).toBe(log(expected));
});
