import { type ObjectClient } from '#client';
import { isFinished, type Release, releases } from '#compose/releases';
import { keyOf, type Stored } from '#machinery';
import { nameRisk } from '#plans';
import { Shop } from './engine.fixture';
import { continueRelease } from './release/continue-release';
import { ProjectObjects } from './state/project-objects';
import { type Session } from './state/session';

/** The shop on a cluster that takes Releases. Its controller carries them out one after another, in the order of their creation. */
export class ShopOnServers extends Shop {
  /** Rejects the requests of commands for which it returns an error. */
  refuse: (verb: 'list' | 'create', kind: string) => Error | undefined = () => undefined;
  private queue: Promise<void> = Promise.resolve();
  private submitted = 0;
  private onSubmit: (() => void) | undefined;

  /** No release starts until the result is called. */
  holdQueue(): () => void {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.queue = this.queue.then(() => promise);
    return resolve;
  }

  /** Resolves when a command has created the next Release. */
  nextSubmission(): Promise<void> {
    return new Promise((resolve) => (this.onSubmit = resolve));
  }

  /** Its nodes read no images, so this accepts that risk for the images that are named like their services. */
  override up(content: { services: object }, flags: Parameters<Shop['up']>[1] = {}) {
    const accept = Object.keys(content.services).map((name) => nameRisk('unread-image', name));
    return super.up(content, { accept, ...flags });
  }

  override open(...call: Parameters<Shop['open']>): Session {
    const session = super.open(...call);
    const { client: plain, clock, project, namespace, files } = session.objects;
    const clientFor = ({ kind }: { kind: string }) => (kind === releases.kind ? this.api.client : plain);
    const check = (verb: 'list' | 'create', kind: string): void => {
      const refusal = this.refuse(verb, kind);
      if (refusal !== undefined) throw refusal;
    };
    const client: ObjectClient = {
      ...plain,
      raw: async (raw) => (raw.path.endsWith(releases.version) ? { kind: 'APIResourceList' } : plain.raw(raw)),
      list: async (resource, options) => {
        check('list', resource.kind);
        return clientFor(resource).list(resource, options);
      },
      create: async (resource, object, options) => {
        check('create', resource.kind);
        const created = await clientFor(resource).create(resource, object, options);
        if (resource.kind === releases.kind) this.enqueue(keyOf(created), { client, clock });
        return created;
      },
    };
    const objects = new ProjectObjects(client, clock, project, namespace, files);
    return { ...session, cluster: { ...session.cluster, client }, objects };
  }

  private enqueue(key: string, { client, clock }: Pick<ProjectObjects, 'client' | 'clock'>): void {
    const author = { username: this.user, groups: [] };
    const submittedAt = new Date(clock.now() + this.submitted++).toISOString();
    this.api.edit(releases, key, (release) => {
      Object.assign(release.spec, { author, submittedAt });
      Object.assign(release, { status: { phase: 'Waiting' } });
    });
    const writeStatus = async (change: object): Promise<void> => {
      this.api.edit(releases, key, (release) => {
        const fields = Object.entries({ ...release.status, ...change }).filter(([, value]) => value !== null);
        Object.assign(release, { status: Object.fromEntries(fields) });
      });
    };
    this.queue = this.queue.then(async () => {
      // The command creates the Secret after the Release.
      await new Promise(setImmediate);
      const release = this.api.get(releases, key) as Stored<Release> | undefined;
      if (release === undefined || isFinished(release)) return;
      await continueRelease(release, { client, clock, signal: new AbortController().signal, writeStatus });
    });
    this.onSubmit?.();
  }
}
