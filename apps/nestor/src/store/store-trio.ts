import { join } from 'node:path';
import { dataDirectory, ensureDataDirectory, StoreMembers, trioMembers } from '#cluster';
import { onStopSignal } from '#process';

export interface StoreTrioOptions {
  readonly dataDir: string;
  readonly logLevel: string;
}

/** Runs three store members in the foreground, without a cluster and without TLS, for experiments. */
export async function storeTrio({ dataDir, logLevel }: StoreTrioOptions): Promise<void> {
  const directory = dataDirectory(dataDir);
  await ensureDataDirectory(directory);
  const members = new StoreMembers({
    members: trioMembers.map((member) => ({ ...member, directory: join(directory.trio, member.name) })),
    environment: { LOG_LEVEL: logLevel },
    say: (line) => console.log(line),
  });
  members.start();
  console.log(`Three members in ${directory.trio}, for clients on this machine only:\n`);
  console.log(`  export ETCDCTL_API=3 ETCDCTL_ENDPOINTS=${members.endpoints.join(',')}`);
  console.log('  etcdctl endpoint status --write-out table\n\nCtrl-C stops them.');
  await new Promise<void>(onStopSignal);
  await members.stop();
}
