import { simulateCommand } from './behaviour';

const simulate = (script: string) => simulateCommand(['sh', '-c', script]);

it.each([
  'if [ ! -d /tmp ]; then\n  exit 1\nfi\nexec server',
  'if done-before; then\n  exit 0\nfi\nserver',
  'case $A in\n a)\n exit 1;;\nesac\nserver',
  'die() {\n exit 1\n}\nserver',
  'test -f a || { echo no; exit 1; }; server',
  'test -f a ||\n exit 1\nserver',
  '[ -z "$A" ] && exit 1; server',
  'for i in 1 2; do ping db && exit 0; done; exit 1',
  'cat >probe <<END\nexit 1\nEND\nserver',
  'trap "stop; exit 0" TERM; server',
  'server; exit $?',
  'echo hello | nc -l 80',
  'false || server',
  'sleep $TIME',
])('does not guess the end of %j', (script) => {
  const { exitCode, exitAfterMs } = simulate(script);
  expect([exitCode, exitAfterMs]).toEqual([0, undefined]);
});

it.each([
  ['echo "if (a | b)" && sleep 2 && exit 3', 3, 2000],
  ['migrate; exit 1', 1, 0],
  ['if a; then\n exit 1\nfi\nexit 0\n', 0, 0],
  ['sleep 1d', 0, 86_400_000],
])('ends %j with code %d after %d ms', (script, exitCode, exitAfterMs) => {
  expect(simulate(script)).toMatchObject({ exitCode, exitAfterMs });
});
