import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Kubelet } from '../peers/kubelet/kubelet';
import { eventually } from '../tools/eventually';
import { documentedSteps } from './documented-steps';
import { type ServersLab } from './servers-lab';

const page = readFileSync(join(__dirname, '../../docs/reference/kubelet.md'), 'utf8');
const WAIT_MS = 90_000;

/** Follows docs/reference/kubelet.md on host3 of a lab whose host1 is a server with the native runtime. The namespace `mixed` has a pod on each. */
export class KubeletWorker {
  private readonly kubelet: Kubelet;
  private joining: Promise<void> | undefined;

  constructor(private readonly lab: ServersLab) {
    this.kubelet = new Kubelet(lab.machine('host3'));
  }

  /** Resolves when both pods are ready. Only the first call joins. */
  join(): Promise<void> {
    return (this.joining ??= this.start().catch((error: Error) => {
      throw new Error(`${error.message}\n${this.lab.logs(30)}`);
    }));
  }

  async expectWorkingPods(): Promise<void> {
    await this.expectOutput('logs on-kubelet', /^started\n/);
    await this.expectOutput('exec on-kubelet -- timeout 3 wget -qO- http://on-nestor', /^10\.244\.[1-9]\.2$/);
    const fetchPage = `fetch("http://on-kubelet").then((r) => r.text()).then(console.log)`;
    await this.expectOutput(`exec on-nestor -- node -e '${fetchPage}'`, /^kubelet\n/);
    await this.expectOutput('get --raw /api/v1/namespaces/mixed/services/on-kubelet:80/proxy/', /^kubelet\n/);
    const piped = `echo in | kubectl -n mixed exec -i on-kubelet -- sh -c 'cat; exit 3' || echo $?`;
    expect(await this.lab.sh('host1', piped)).toBe('in\n3\n');
    const forward = this.lab.start('host1', 'exec kubectl -n mixed port-forward on-kubelet 8099:80');
    await forward.printed(/Forwarding from/);
    expect(await this.lab.sh('host1', 'curl -sS http://127.0.0.1:8099')).toBe('kubelet\n');
    await forward.stop();
  }

  async expectMetrics(): Promise<void> {
    await this.expectOutput('top pod on-kubelet', /on-kubelet +\d+m +\d+Mi/);
    await this.expectOutput('top node host3', /host3 +[1-9]\d*m /);
  }

  async remove(): Promise<void> {
    await this.kubectl('delete pods,services --all');
    await this.follow('Remove');
    expect(await this.lab.sh('host3', 'ls /etc/cni/net.d; ip -brief link show type bridge')).toBe('');
  }

  async follow(heading: string): Promise<void> {
    for (const { host, script } of documentedSteps(page, heading))
      await this.lab.sh(host, script.replace('<name>', 'host3'));
  }

  destroy(): Promise<void> {
    return this.kubelet.destroy();
  }

  kubectl(args: string): Promise<string> {
    return this.lab.sh('host1', `kubectl -n mixed ${args}`);
  }

  expectOutput(args: string, pattern: RegExp): Promise<void> {
    return eventually(async () => expect(await this.kubectl(args)).toMatch(pattern), WAIT_MS);
  }

  private async start(): Promise<void> {
    const { lab, kubelet } = this;
    // All simulated machines share /etc.
    const program = await lab.sh('host3', 'mkdir -p /etc/cni; mount -t tmpfs tmpfs /etc/cni; which kubelet');
    const [print, install] = documentedSteps(page, 'Join');
    const [command] = await Promise.all([lab.sh('host1', print!.script), kubelet.startContainerd('/etc/cni/net.d')]);
    kubelet.configure('test-machine.conf', {});
    const script = install!.script
      .replace('<join command>', command.trim())
      .replace('/usr/bin/kubelet', `/usr/bin/env PATH=/usr/sbin:/usr/bin ${program.trim()}`)
      .replaceAll('/etc/kubernetes/kubelet.conf.d', kubelet.directory);
    await lab.sh(install!.host, script);
    await this.kubectl('create namespace mixed');
    await eventually(() => this.kubectl('apply -f test/server/kubelet-worker.yaml'));
    await this.kubectl(`wait --for condition=Ready pod/on-kubelet pod/on-nestor --timeout ${WAIT_MS}ms`);
  }
}
