// Measures how long `nestor test` takes until its command runs. With KUBE_APISERVER, it also starts that program with etcd, as envtest does.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { startUpstream } from './api/servers.mjs';
import { median } from './store/load.mjs';

const nestor = fileURLToPath(new URL('../../bin/nestor', import.meta.url));
const { KUBE_APISERVER } = process.env;
const [own, upstream] = [[], []];

for (let round = 0; round < 5; round++) {
  let start = performance.now();
  const child = spawn(process.execPath, [nestor, 'test', '--', 'echo'], { stdio: ['ignore', 'pipe', 'inherit'] });
  child.stdout.once('data', () => own.push(performance.now() - start));
  const [code] = await once(child, 'close');
  if (code !== 0) throw new Error(`nestor test exited with ${code}`);
  if (!KUBE_APISERVER) continue;
  start = performance.now();
  const server = await startUpstream(KUBE_APISERVER);
  upstream.push(performance.now() - start);
  await server.stop();
}
const comparison = KUBE_APISERVER
  ? `etcd and kube-apiserver ${median(upstream).toFixed(0)} ms, ratio ${(median(own) / median(upstream)).toFixed(2)}`
  : 'set KUBE_APISERVER for a ratio';
process.stdout.write(`nestor test is ready in ${median(own).toFixed(0)} ms; ${comparison}\n`);
