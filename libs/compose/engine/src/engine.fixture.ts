import { basename } from 'node:path';
import { PassThrough } from 'node:stream';
import { resources } from '#api';
import { type ClusterAccess, type ObjectClient } from '#client';
import { loadProject, type ProjectOptions } from '#compose';
import { type Clock, type DeepReadonly, genericServerResponse, type JsonValue } from '#machinery';
import { serversApi, type UnclaimedData } from '#servers-api';
import { FakeCluster } from '#testing';
import { withFiles } from '../../src/project.fixture';
import { down, type DownOptions } from './control/down';
import { ProjectObjects, shownName } from './state/project-objects';
import { selectPods } from './state/service-state';
import {
  findProject,
  type FoundProject,
  type LocalCluster,
  type LocalImages,
  type Reporter,
  type Session,
} from './state/session';
import { up } from './release/up';
import { type UpRequest } from './up/up-flags';

/** The flags that select a project. `file` is the name under which the command gets the content. */
interface Selection {
  readonly file?: string;
  readonly profiles?: readonly string[];
  readonly named?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** Default: a new directory, which is in no Git repository. */
  readonly projectDirectory?: string;
}

/** The project `shop` on a cluster in memory, whose Deployments get running pods and whose Jobs complete whenever the engine pauses. */
export class Shop {
  readonly api = new FakeCluster();
  /** What the last command has reported. */
  lines: string[] = [];
  user = 'ann';
  /** Absent: there is no terminal. */
  prompt?: Session['prompt'];
  /** What the servers' API lists as data without a claim. Absent: the cluster has no servers. */
  unclaimed?: readonly Pick<UnclaimedData, 'claim' | 'nodes'>[];
  /** The Jobs that do not complete. */
  runningJobs: readonly string[] = [];
  private local?: LocalCluster;
  private elapsedMs = 0;

  /** Deletes the pods of a Deployment with it, as the garbage collector would. */
  private readonly client: ObjectClient = {
    ...this.api.client,
    raw: async ({ path }): Promise<DeepReadonly<JsonValue>> => {
      // The search for the causes of a failure finds nothing.
      if (!path.includes(serversApi.group)) return { metadata: {}, items: [] };
      if (this.unclaimed === undefined) throw genericServerResponse(404);
      return { items: [], unclaimed: this.unclaimed };
    },
    list: async (resource, options) => this.api.client.list(this.served(resource), options),
    create: async (resource, object, options) =>
      resource.kind === 'SelfSubjectReview'
        ? ({ status: { userInfo: { username: this.user } } } as never)
        : this.api.client.create(this.served(resource), object, options),
    delete: async (resource, key, options) => {
      if (resource.kind === 'Deployment') this.removePods(key.name);
      await this.api.client.delete(resource, key, options);
    },
  };

  private readonly clock: Clock = {
    now: () => this.api.clock.now() + this.elapsedMs,
    monotonic: () => this.elapsedMs,
    setTimer: (ms, callback) => {
      this.elapsedMs += ms;
      this.startPods();
      const handle = setImmediate(callback);
      return { cancel: () => clearImmediate(handle) };
    },
  };

  async up(
    content: object,
    { file, profiles, env, projectDirectory, named = [], ...flags }: Selection & Partial<UpRequest> = {},
  ) {
    const session = this.open(content, { file, profiles, env, projectDirectory }, (source) => {
      const project = loadProject(source, named);
      return { name: project.name, files: project.files, project };
    });
    return up(session, session.project!, { waitTimeout: 60, named, ...flags });
  }

  async down(content: object, { named = [], ...flags }: Selection & DownOptions = {}): Promise<void> {
    await down(
      this.open(content, flags, (source) => findProject(source, flags.volumes)),
      named,
      flags,
    );
  }

  /** A session without a file, as with `--project-name`. */
  session(): Session {
    return this.open({}, {}, () => ({ name: 'shop' }));
  }

  /** From now on the cluster is on this machine, and each image has these `VOLUME`s. */
  useLocalImages(volumes: readonly string[]): void {
    const inspect: LocalImages['inspect'] = async () => ({ id: 'sha256:1', volumes });
    this.local = {
      isServer: false,
      openImages: async () => ({ runtime: 'native', isEngine: false, inspect }) as LocalImages,
      pullImage: async () => true,
      readListenAddress: async () => undefined,
    };
  }

  /** The project's objects of these kinds, such as `deployment/web`. */
  async list(...kinds: string[]): Promise<string[]> {
    const owned = await new ProjectObjects(this.client, this.clock, 'shop', 'shop').owned();
    return owned
      .filter(({ kind }) => kinds.length === 0 || kinds.includes(kind))
      .map(shownName)
      .sort();
  }

  /** The services whose pods a Deployment controller would replace because of `change`. */
  async replacedBy(change: () => Promise<unknown>): Promise<string[]> {
    const read = () =>
      new Map(
        this.api
          .list(resources.deployments)
          .map(({ metadata, spec }) => [metadata!.name!, JSON.stringify([metadata!.uid, spec!.template])]),
      );
    const before = read();
    await change();
    return [...read()]
      .filter(([name, pods]) => before.has(name) && before.get(name) !== pods)
      .map(([name]) => name)
      .sort();
  }

  /** A session with a file of this content. */
  open(
    content: object,
    { file = 'compose.yaml', profiles, env = {}, projectDirectory }: Selection,
    find: (source: ProjectOptions) => FoundProject,
  ): Session {
    this.lines = [];
    const say = (text: string): void => void this.lines.push(text);
    const reporter: Reporter = {
      say,
      sayProblem: say,
      note: (_, message) => say(`Note: ${message}`),
      startProgress: () => ({ show: () => undefined, end: () => undefined }),
      escape: (text) => text,
      builderStdio: () => 'ignore',
      stdout: new PassThrough(),
      stderr: new PassThrough(),
    };
    // The namespace exists and is not the project's, so `down` leaves it.
    this.api.add({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } });
    return withFiles({ [file]: JSON.stringify(content) }, (cwd) => {
      const source = { cwd, env, files: [file], profiles, projectDirectory, note: reporter.note };
      const { name, files, project } = find(source);
      // Each command gets a new directory, so only the name identifies a file.
      const objects = new ProjectObjects(
        this.client,
        this.clock,
        name,
        'shop',
        files?.map((path) => basename(path)),
      );
      return {
        cluster: { client: this.client, access: {} as ClusterAccess, local: this.local },
        objects,
        reporter,
        prompt: this.prompt,
        source,
        project,
      };
    });
  }

  /** The cluster has no release controller, so the commands carry out their releases themselves. */
  private served<T extends { readonly kind: string }>(resource: T): T {
    if (resource.kind === 'Release') throw genericServerResponse(404);
    return resource;
  }

  private removePods(deployment: string): void {
    const live = this.api.get(resources.deployments, `shop/${deployment}`);
    if (live === undefined) return;
    for (const { metadata } of selectPods({ ...live, kind: 'Deployment' }, this.api.list(resources.pods)))
      this.api.remove(resources.pods, `shop/${metadata!.name}`);
  }

  private startPods(): void {
    const { api } = this;
    // These are the pods that fill new volumes.
    for (const { metadata } of api.list(resources.pods).filter(({ status }) => status?.phase === 'Pending'))
      api.edit(resources.pods, `shop/${metadata!.name}`, (pod) =>
        Object.assign(pod, { status: { phase: 'Succeeded' } }),
      );
    for (const { metadata: { name = '', uid = '' } = {}, spec } of api.list(resources.jobs)) {
      const ownerReferences = [{ apiVersion: 'batch/v1', kind: 'Job', name, uid, controller: true }];
      const metadata = { ...spec!.template.metadata, namespace: 'shop', name: `${name}-0`, ownerReferences };
      const containerStatuses = [{ restartCount: 0, state: { terminated: { exitCode: 0 } } }];
      const pod = {
        apiVersion: 'v1',
        kind: 'Pod',
        metadata,
        spec: spec!.template.spec,
        status: { phase: 'Succeeded', containerStatuses },
      };
      if (this.runningJobs.includes(name)) {
        const status = { phase: 'Running', containerStatuses: [{ restartCount: 0, state: { running: {} } }] };
        api.add(Object.assign(pod, { status }));
        continue;
      }
      api.add(pod);
      api.edit(resources.jobs, `shop/${name}`, (job) =>
        Object.assign(job, { status: { conditions: [{ type: 'Complete', status: 'True' }] } }),
      );
    }
    for (const deployment of api.list(resources.deployments)) {
      const { replicas = 1, template } = deployment.spec!;
      this.removePods(deployment.metadata!.name!);
      const isMissing = template.spec?.containers[0]?.image === 'missing';
      const readyReplicas = isMissing ? 0 : replicas;
      if (deployment.status?.readyReplicas !== readyReplicas)
        api.edit(resources.deployments, `shop/${deployment.metadata!.name}`, (one) =>
          Object.assign(one, { status: { readyReplicas } }),
        );
      const state = isMissing ? { waiting: { reason: 'ErrImagePull' } } : { running: {} };
      const containerStatuses = [{ ready: !isMissing, restartCount: 0, state }];
      for (let index = 0; index < replicas; index++) {
        const metadata = { ...template.metadata, namespace: 'shop', name: `${deployment.metadata!.name}-${index}` };
        const pod = {
          apiVersion: 'v1',
          kind: 'Pod',
          metadata,
          spec: template.spec,
          status: { phase: 'Running', containerStatuses },
        };
        api.add(pod);
      }
    }
  }
}
