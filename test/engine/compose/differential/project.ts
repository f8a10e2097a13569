import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { dockerArchive, thisArchitecture } from '#images';
import { isLong } from '../../../tools/run-settings';

export const servers = ['db', 'web', 'worker'] as const;
export type Server = (typeof servers)[number];

/** What a developer edits. */
export interface Settings {
  readonly levels: Readonly<Record<string, number>>;
  readonly webRestart: string | undefined;
  readonly webFollowsDb: boolean;
}

/** Each start adds a line to two volumes, and reports what they hold. The file `crash-SERVICE` ends one replica with the code in it. */
const program = `
trap 'exit 0' TERM
trap 'echo "$1 got HUP" >>/out/events' HUP
trap 'echo "$1 got USR1" >>/out/events' USR1
trap 'exit 9' QUIT
echo "$1 starts"
mkdir -p /named /anonymous /www
echo >>/named/starts; echo >>/anonymous/starts
echo "$1 image=$(cat /version) level=$LEVEL" >/www/index.html
echo "$(cat /www/index.html) named=$([ "$1" != db ] || wc -l </named/starts) anonymous=$([ "$1" != db ] || wc -l </anonymous/starts)" >>/out/events
[ -z "$2" ] || { echo "result $2"; exit "$2"; }
httpd -p 8000 -h /www
until [ -e "/out/crash-$1" ] && mv "/out/crash-$1" "/out/code-$1"; do sleep 0.3 & wait $!; done
echo "$1 crashes"
exit "$(cat "/out/code-$1")"`;

const fileCommands = ['tar', 'rm', 'chown', 'chmod', 'stat', 'sync', 'ln'];

export function imageArchive(tag: string, version: number) {
  const busybox = readFileSync(execFileSync('which', ['busybox'], { encoding: 'utf8' }).trim());
  const commands = ['sh', 'cp', 'cat', 'mv', 'sleep', 'mkdir', 'wc', 'httpd', 'wget', 'hostname', ...fileCommands];
  const files = [
    { path: '/bin', mode: 0o755, isDirectory: true as const },
    { path: '/bin/busybox', mode: 0o755, content: busybox },
    ...commands.map((name) => ({ path: `/bin/${name}`, linkTo: 'busybox' })),
    { path: '/program', mode: 0o644, content: Buffer.from(program) },
    { path: '/version', mode: 0o644, content: Buffer.from(String(version)) },
  ];
  // Each check starts runc, which is much of the work of a long run.
  const Interval = (isLong ? 3 : 1) * 1e9;
  const Healthcheck = { Test: ['CMD', 'cat', '/www/index.html'], Interval, Retries: 60 };
  const config = { Env: ['PATH=/bin'], Labels: { tag, differential: String(process.pid) }, Healthcheck };
  return dockerArchive({ architecture: thisArchitecture(), tags: [tag], files, config });
}

export function composeFile(image: string, port: number, { levels, webRestart, webFollowsDb }: Settings): string {
  const service = (name: string, ...exitCode: string[]) => ({
    image,
    command: ['sh', '/program', name, ...exitCode],
    environment: { LEVEL: levels[name] ?? 0 },
    volumes: ['./out:/out', ...(name === 'db' ? ['data:/named', '/anonymous'] : [])],
    ...(name !== 'db' && { healthcheck: { disable: true } }),
  });
  const services = {
    db: { ...service('db'), restart: 'unless-stopped' },
    migrate: { ...service('migrate', '0'), depends_on: { db: { condition: 'service_healthy' } } },
    web: {
      ...service('web'),
      restart: webRestart,
      ports: [`127.0.0.1:${port}:8000`],
      depends_on: {
        migrate: { condition: 'service_completed_successfully' },
        db: { condition: 'service_started', restart: webFollowsDb },
      },
    },
    worker: { ...service('worker'), restart: 'always' },
    shard: { ...service('shard'), restart: 'no', scale: 3, hostname: 'part', profiles: ['shards'] },
    check: { ...service('check', '3'), profiles: ['check'], depends_on: ['db'] },
  };
  return JSON.stringify({ services, volumes: { data: {} } });
}
