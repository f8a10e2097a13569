import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type ServersLab } from './servers-lab';

/** Signs in through `nestor dashboard --context prod`, on a host without a server and without privileges. @returns the session as JSON */
export async function signInFromLaptop(
  lab: ServersLab,
  host: string,
  kubeconfig: string,
  pageLoads = 1,
): Promise<string> {
  const file = join(lab.directory, 'laptop.kubeconfig');
  writeFileSync(file, kubeconfig);
  const command = lab.start(
    host,
    `export KUBECONFIG=${file}; kubectl config rename-context "$(kubectl config current-context)" prod
     HOME=/nonexistent exec setpriv --reuid 65534 --regid 65534 --clear-groups nestor dashboard --context prod --url`,
  );
  const { origin, hash } = new URL(await command.printed(/https:\S+#code=\S+/));
  await command.printed(/Press Ctrl/);
  await lab.sh(host, `curl -fsSk --fail-early -H 'Connection: close' '${origin}/login?[1-${pageLoads}]'`);
  const body = JSON.stringify({ code: hash.replace('#code=', '') });
  const session = await lab.sh(host, `curl -fsSk -H 'Origin: ${origin}' --json '${body}' ${origin}/api/session`);
  expect(await command.stop('SIGINT')).toBe(0);
  return session;
}
