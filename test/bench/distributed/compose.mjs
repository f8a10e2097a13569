// `docker-compose.yml` for benchmarks.
import { execFileSync } from 'node:child_process';
import { cgroupCpuMilliseconds, reapedCpuMilliseconds } from '../process-usage.mjs';
import { requireHelper } from '../typescript.mjs';

const { ComposeProject } = requireHelper('../engine/separate-services/compose-project.ts');
const { has } = requireHelper('../tools/requirements.ts');

/** Prints a note if this machine cannot run it. */
export function canRunCompose() {
  if (has('root', 'docker', 'debootstrap', 'docker-compose')) return true;
  process.stdout.write(
    'SKIPPED: docker-compose.yml needs root, Docker, debootstrap, and Compose in NESTOR_TEST_COMPOSE\n',
  );
  return false;
}

/** Resolves with a project that has not been built. It is removed also after a signal, because Docker would keep it running. */
export async function prepareCompose() {
  const project = new ComposeProject();
  await project.prepare();
  const onSignal = () => void project.dispose().finally(() => process.exit(1));
  process.once('SIGINT', onSignal).once('SIGTERM', onSignal);
  return project;
}

export async function secondsOf(action) {
  const start = performance.now();
  await action();
  return (performance.now() - start) / 1000;
}

/** Of the project's containers, and of Docker itself, which starts the health checks. So Docker must have no other work. */
export async function composeCpuMilliseconds(project) {
  const containers = [...(await project.states()).values()].filter(({ isRunning }) => isRunning);
  // runc's time is added to that of the shim that has run it.
  const pattern = 'dockerd|docker-proxy|containerd|containerd-shim';
  const engine = execFileSync('pgrep', ['--exact', pattern], { encoding: 'utf8' }).match(/\d+/g);
  const times = [...containers.map(({ pid }) => cgroupCpuMilliseconds(pid)), ...engine.map(reapedCpuMilliseconds)];
  return times.reduce((sum, time) => sum + time);
}
