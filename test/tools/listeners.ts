import { execFileSync } from 'node:child_process';

/** The local addresses of listening TCP and UDP sockets, without ports. @param match selects lines of `ss`: `uid:1000 ` */
export function listenAddresses(match: string): string[] {
  const lines = execFileSync('ss', ['-Hlntupe'], { encoding: 'utf8' }).split('\n');
  return [...new Set(lines.filter((line) => line.includes(match)).map((line) => /(\S+):\d+ /.exec(line)?.[1] ?? line))];
}
