import { type Node, resources } from '#api';
import { type ControllerDependencies, type Lister, ownNodeInformer } from '#controller';
import { errorMessage, type Timer } from '#machinery';
import { bundleDigest, caAnnotations } from '#pki';
import { type RunningComponent } from '#telemetry';
import { type NodeIdentity } from './node-identity';

/** A check reads only the cache, unless a rotation is under way. */
const CHECK_MS = 2_000;

/** Follows `nestor pki rotate-ca`: adopts the CA bundle in an annotation of the Node, and confirms it in another. */
export class CaFollower implements RunningComponent {
  readonly name = 'CA follower';
  private readonly nodes: Lister<Node>;
  private timer: Timer;
  private checking: Promise<void> = Promise.resolve();
  private isStopped = false;
  private lastProblem = '';

  constructor(
    private readonly nodeName: string,
    private readonly followCa: NodeIdentity['followCa'],
    private readonly dependencies: Pick<ControllerDependencies, 'client' | 'informers' | 'clock' | 'logger'>,
  ) {
    this.nodes = ownNodeInformer(dependencies.informers, nodeName).lister;
    this.timer = this.schedule();
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    this.timer.cancel();
    await this.checking;
  }

  private schedule(): Timer {
    return this.dependencies.clock.setTimer(CHECK_MS, () => (this.checking = this.check()));
  }

  private async check(): Promise<void> {
    try {
      await this.follow();
      this.lastProblem = '';
    } catch (error) {
      if (errorMessage(error) !== this.lastProblem)
        this.dependencies.logger.warn({ err: error }, 'cannot follow the rotation of the CA');
      this.lastProblem = errorMessage(error);
    }
    if (!this.isStopped) this.timer = this.schedule();
  }

  private async follow(): Promise<void> {
    const { annotations = {} } = this.nodes.get('', this.nodeName)?.metadata ?? {};
    const bundle = annotations[caAnnotations.wanted];
    if (bundle === undefined || annotations[caAnnotations.followed] === bundleDigest(bundle)) return;
    if (!(await this.followCa(bundle))) return;
    const metadata = { annotations: { [caAnnotations.followed]: bundleDigest(bundle) } };
    await this.dependencies.client.patch(resources.nodes, { namespace: '', name: this.nodeName }, 'merge', {
      metadata,
    });
  }
}
