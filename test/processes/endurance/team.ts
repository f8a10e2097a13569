import { type ConfigMap, type Deployment, type Job, type Resource, resources, type Service } from '#api';
import { type ObjectClient } from '#client';
import { type Clock, delay, type DeepReadonly, hasReason, type KubernetesObject } from '#machinery';
import { type Random } from '#testing';
import { type Ledger, type LedgerKind } from './ledger';

/** Calls the API until it responds, or gives up. */
export type Ask = <T>(what: string, attempt: () => Promise<T>) => Promise<T | undefined>;

export interface TeamOptions {
  readonly api: ObjectClient;
  readonly ask: Ask;
  readonly clock: Clock;
  readonly random: Random;
  readonly ledger: Ledger;
  /** Pause between two requests. */
  readonly pauseMs: number;
}

interface WrittenKind<T extends KubernetesObject = KubernetesObject> extends LedgerKind {
  readonly resource: Resource<T>;
  /** A new object. @param value random, to tell versions apart */
  build(name: string, value: number): T;
  /** A merge patch that changes it. */
  change(value: number): object;
  contentOf(object: DeepReadonly<T>): unknown;
}

const NAMES = ['a', 'b', 'c', 'd'];
const JOBS = 2;
const LARGEST = 5;

const configMaps: WrittenKind<ConfigMap> = {
  resource: resources.configMaps,
  build: (name, value) => ({ metadata: { name }, data: { value: String(value) } }),
  change: (value) => ({ data: { value: String(value) } }),
  contentOf: ({ data }) => data,
};

const deployments: WrittenKind<Deployment> = {
  resource: resources.deployments,
  build: (name, value) => {
    const labels = { app: name };
    const containers = [{ name: 'web', image: `web:${value}` }];
    const template = { metadata: { labels }, spec: { terminationGracePeriodSeconds: 1, containers } };
    const replicas = 1 + (value % LARGEST);
    return {
      metadata: { name },
      spec: { replicas, revisionHistoryLimit: 2, selector: { matchLabels: labels }, template },
    };
  },
  // Half of the changes roll new pods out, the other half scale.
  change: (value) =>
    value % 2 === 0
      ? { spec: { replicas: 1 + (value % LARGEST) } }
      : { spec: { template: { spec: { containers: [{ name: 'web', image: `web:${value}` }] } } } },
  contentOf: ({ spec }) => [spec?.replicas, spec?.template.spec?.containers[0]?.image],
};

const services: WrittenKind<Service> = {
  resource: resources.services,
  build: (name, value) => ({
    metadata: { name },
    spec: { selector: { app: name }, ports: [{ port: 1 + (value % 1000) }] },
  }),
  change: (value) => ({ spec: { ports: [{ port: 1 + (value % 1000) }] } }),
  contentOf: ({ spec }) => spec?.ports?.map(({ port }) => port),
};

const kinds = [configMaps, deployments, services] as unknown as readonly WrittenKind[];

/**
 * Works in a namespace of its own: creates, scales, rolls out and deletes Deployments, Services, ConfigMaps and Jobs, one request at a time.
 */
export class Team {
  /** Jobs that failed, although their containers succeed. */
  readonly failedJobs: string[] = [];

  constructor(
    private readonly options: TeamOptions,
    readonly namespace: string,
  ) {}

  /** Creates the namespace and works until the signal is aborted. */
  async work(until: AbortSignal): Promise<void> {
    const { api, ask, clock, random, pauseMs } = this.options;
    const namespace = { metadata: { name: this.namespace } };
    for (let exists: boolean | undefined; exists !== true && !until.aborted;) {
      exists = await ask(`create namespace ${this.namespace}`, () =>
        unlessExists(api.create(resources.namespaces, namespace)),
      );
    }
    for (let turn = 0; !until.aborted; turn++) {
      if (turn % 4 === 3) await this.tendJobs(turn);
      else await this.write(random.one(kinds), random.one(NAMES));
      await delay(clock, pauseMs, until).catch(() => undefined);
    }
  }

  /** Deletes the namespace with its content. */
  async leave(): Promise<void> {
    const { api, ask, ledger } = this.options;
    for (let isDeleted: boolean | undefined; isDeleted !== true;) {
      isDeleted = await ask(`delete namespace ${this.namespace}`, () =>
        unlessMissing(api.delete(resources.namespaces, { namespace: '', name: this.namespace })),
      );
    }
    ledger.namespaceDeleted(this.namespace);
  }

  private async write(kind: WrittenKind, name: string): Promise<void> {
    const { api, ask, ledger, random } = this.options;
    const { namespace } = this;
    const { resource } = kind;
    const [key, value] = [{ namespace, name }, random.below(1_000_000)];
    const exists = ledger.has(kind, namespace, name);
    const what = `${resource.plural}/${name} in ${namespace}`;
    let object: DeepReadonly<KubernetesObject> | undefined;
    if (exists === false) {
      const built = kind.build(name, value);
      const body = { ...built, metadata: { ...built.metadata, namespace } };
      // Only this team uses the name, so an object that exists was created by an attempt without a response.
      object = await ask(`create ${what}`, () =>
        api.create(resource, body).catch((error: unknown) => {
          if (!hasReason(error, 'AlreadyExists')) throw error;
          return api.get(resource, key);
        }),
      );
    } else if (exists === true && random.chance(0.8)) {
      object = await ask(`change ${what}`, () => api.patch(resource, key, 'merge', kind.change(value)));
    } else {
      const isDeleted = await ask(`delete ${what}`, () => unlessMissing(api.delete(resource, key)));
      if (isDeleted === true) return ledger.acknowledged(kind, namespace, name, undefined);
    }
    if (object === undefined) ledger.unknown(kind, namespace, name);
    else ledger.acknowledged(kind, namespace, name, object);
  }

  /** Deletes a completed Job, or creates another one. */
  private async tendJobs(turn: number): Promise<void> {
    const { api, ask } = this.options;
    const { namespace } = this;
    const jobs = await ask(`list jobs in ${namespace}`, () => api.list(resources.jobs, { namespace }));
    if (jobs === undefined) return;
    const done = jobs.items.find(({ status }) => status?.completionTime !== undefined);
    for (const job of jobs.items) if (hasFailed(job)) this.failedJobs.push(`${namespace}/${job.metadata?.name}`);
    if (done !== undefined) {
      const name = done.metadata?.name ?? '';
      await ask(`delete job ${name} in ${namespace}`, () =>
        unlessMissing(
          api.delete(resources.jobs, { namespace, name }, { propagationPolicy: 'Background', gracePeriodSeconds: 0 }),
        ),
      );
    } else if (jobs.items.length < JOBS) {
      const job = jobOf(namespace, `job-${turn}`);
      await ask(`create ${job.metadata?.name} in ${namespace}`, () => unlessExists(api.create(resources.jobs, job)));
    }
  }
}

function jobOf(namespace: string, name: string): Job {
  const annotations = { 'nestor.dev/fake-exit-after': '2s' };
  const spec = { restartPolicy: 'Never', containers: [{ name: 'main', image: 'task:1' }] };
  return { metadata: { namespace, name }, spec: { template: { metadata: { annotations }, spec } } };
}

export function hasFailed({ status }: DeepReadonly<Job>): boolean {
  return status?.conditions?.some(({ type, status: is }) => type === 'Failed' && is === 'True') === true;
}

async function unlessExists(creation: Promise<unknown>): Promise<true> {
  await creation.catch((error: unknown) => {
    if (!hasReason(error, 'AlreadyExists')) throw error;
  });
  return true;
}

async function unlessMissing(deletion: Promise<unknown>): Promise<true> {
  await deletion.catch((error: unknown) => {
    if (!hasReason(error, 'NotFound')) throw error;
  });
  return true;
}
