import { eventually } from '../tools/eventually';
import { ServersLab, START_MS } from './servers-lab';

const identity = { name: 'nestor', credentials: [{ accessKey: 'id', secretKey: 'secret' }], actions: ['Admin'] };

/** Starts SeaweedFS on port 8333 of a host, with the access key `id` and the secret key `secret`. Resolves when it responds. */
export async function startS3(lab: ServersLab, host: string): Promise<void> {
  const address = ServersLab.ipOf(host);
  await lab.sh(host, `mkdir /var/lib/s3; echo '${JSON.stringify({ identities: [identity] })}' >/var/lib/s3.json`);
  const flags = `-ip=${address} -dir=/var/lib/s3 -volume.max=20 -master.volumeSizeLimitMB=256 -s3 -s3.config=/var/lib/s3.json`;
  // Its parts talk through sockets with fixed names in /tmp. Without a private /tmp, they would reach the server of another suite.
  const command = `mount -t tmpfs none /tmp; exec weed server ${flags}`;
  lab.start(host, `exec unshare --mount sh -ec '${command}' >/var/lib/s3.log 2>&1`);
  await eventually(() => lab.sh(host, `curl -sS http://${address}:8333`), START_MS);
}

export async function createBucket(lab: ServersLab, host: string, name: string): Promise<void> {
  await lab.sh(host, `echo s3.bucket.create -name ${name} | weed shell -master=${ServersLab.ipOf(host)}:9333`);
}
