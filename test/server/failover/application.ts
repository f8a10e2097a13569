import { type ServersLab, START_MS } from '../servers-lab';
import { httpGet, VIRTUAL_ADDRESS } from './loaded-cluster';
import { Probe } from './probe';
import { Tunnels } from './tunnels';

/** The pods of application.yaml, and a client at the virtual address. Each request needs the ingress, DNS and a Service. */
export class Application {
  private constructor(
    readonly requests: Probe,
    readonly tunnels: Tunnels,
  ) {}

  /** Resolves when requests succeed. @param client a host that is not in the cluster */
  static async start(lab: ServersLab, client: string): Promise<Application> {
    await lab.sh(
      'host1',
      'kubectl apply -f test/server/failover/application.yaml; kubectl rollout status daemonset/web --timeout 200s',
    );
    const tunnels = await Tunnels.from(lab, client);
    const ingress = await tunnels.to(`${VIRTUAL_ADDRESS}:80`);
    const application = new Application(new Probe(() => httpGet(ingress, '/relay', 3_000)), tunnels);
    await application.requests.untilSteady(START_MS).catch(async (error: unknown) => {
      await application.close();
      throw error;
    });
    return application;
  }

  async close(): Promise<void> {
    await this.requests.stop();
    this.tunnels.close();
  }
}

export function addressHolders(lab: ServersLab): Promise<string[]> {
  return lab.holdersOf(VIRTUAL_ADDRESS);
}

/** The command that creates a pod with a script for Node. @param container and `spec` have additional fields */
export function runScript(name: string, script: string, container: object = {}, spec: object = {}): string {
  const containers = [{ name, image: 'nestor.local/node', command: ['node', '-e', script], ...container }];
  const full = { restartPolicy: 'Never', terminationGracePeriodSeconds: 1, containers, ...spec };
  return `kubectl create -f - <<'END'\n${JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec: full })}\nEND\n`;
}
