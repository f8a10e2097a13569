import { type CustomResourceDefinition, resources } from '#api';
import { type ObjectClient } from '#client';
import { type Release, releases } from '#compose/releases';
import {
  InjectClient,
  InjectConfig,
  InjectLister,
  InjectWatches,
  type Informer,
  KeyReconciler,
  type Lister,
  type TemporaryWatches,
  type Watches,
} from '#controller';
import { ignoring, isConditionTrue, objectKey } from '#machinery';
import { type ReleaseControllerConfig } from './config';
import { type Decision, decideQueue } from './queue';
import { ReleaseRunner } from './release-runner';

const definitionName = `${releases.plural}.${releases.group}`;
/** The queue key that checks whether the CRD exists. The slash keeps it apart from the names of namespaces. */
const DISCOVER = '/discover';

/** Keeps the queue of releases in each namespace, whose name is the key. It watches nothing until a gateway has created the CRD. */
@KeyReconciler({ name: 'releases', keys: [DISCOVER] })
export class ReleaseReconciler implements KeyReconciler {
  private active: TemporaryWatches | undefined;
  /** The informer for Releases. Absent until its cache has all writes of the previous leader. */
  private informer: Informer<Release> | undefined;

  constructor(
    private readonly runner: ReleaseRunner,
    @InjectClient() private readonly client: ObjectClient,
    @InjectConfig() private readonly config: ReleaseControllerConfig,
    @InjectLister(resources.customResourceDefinitions) private readonly definitions: Lister<CustomResourceDefinition>,
    @InjectWatches() private readonly watches: Watches,
  ) {
    watches.mapped(resources.customResourceDefinitions, ({ metadata }) =>
      metadata.name === definitionName ? [DISCOVER] : [],
    );
  }

  lead(signal: AbortSignal): void {
    signal.addEventListener('abort', () => void this.deactivate(), { once: true });
  }

  async reconcile(key: string, term: AbortSignal): Promise<void> {
    if (key === DISCOVER) return this.discover();
    if (this.informer === undefined) return;
    const found = this.informer.lister.list(key);
    for (const uid of this.runner.listRunning(key))
      if (!found.some(({ metadata }) => metadata.uid === uid)) await this.runner.stop(uid);
    const running = this.runner.listRunning(key);
    for (const decision of decideQueue({ releases: found, running, recoveredAt: this.config.recoveredAt }))
      await ignoring(this.apply(decision, term), 'NotFound');
  }

  private async apply(decision: Decision, term: AbortSignal): Promise<void> {
    const { release } = decision;
    const { uid, resourceVersion, namespace = '' } = release.metadata;
    switch (decision.action) {
      case 'run':
        return this.runner.run(release, term, (delayMs) => this.watches.queue.addAfter(namespace, delayMs));
      case 'end':
        return this.runner.end(release, decision.phase, decision.message);
      case 'delete':
        return this.client.delete(releases, objectKey(release), { preconditions: { uid } });
      case 'wait': {
        if (release.status?.message === decision.message) return;
        const patch = { metadata: { resourceVersion }, status: { phase: 'Waiting', message: decision.message } };
        await this.client.patch(releases, objectKey(release), 'merge', patch, { subresource: 'status' });
      }
    }
  }

  private async discover(): Promise<void> {
    if (!isConditionTrue(this.definitions.get('', definitionName)?.status, 'Established')) return this.deactivate();
    if (this.informer !== undefined) return;
    const { metadata } = await this.client.list(releases, { limit: 1 });
    await this.deactivate();
    const active = this.watches.temporary();
    this.active = active;
    const informer = active.watches.mapped(releases, (release) => [release.metadata.namespace ?? '']);
    await informer.waitFor(Number(metadata.resourceVersion));
    if (this.active !== active) return;
    this.informer = informer;
    active.watches.replay();
  }

  private async deactivate(): Promise<void> {
    const { active } = this;
    this.active = undefined;
    this.informer = undefined;
    await Promise.all([active?.stop(), this.runner.stopAll()]);
  }
}
