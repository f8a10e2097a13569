import { type ContainerStatus, type Pod, resources } from '#api';
import { keyOf } from '#machinery';
import { type ClaimSnapshotRequest, localSnapshots, readClaimRequest, type SnapshotResult } from '#volumes';
import { volumeSnapshots } from '#volumes/replicated';
import { Shop } from '../engine.fixture';

type Status = Pick<ContainerStatus, 'ready' | 'restartCount' | 'state' | 'lastState'>;

/** What the containers of an image do, by the end of its tag. */
const statusesByTag: Record<string, Status> = {
  crashing: {
    ready: false,
    restartCount: 9,
    state: { waiting: { reason: 'CrashLoopBackOff' } },
    lastState: { terminated: { exitCode: 1, reason: 'Error' } },
  },
  slow: { ready: false, restartCount: 0, state: { running: {} } },
  unpullable: { ready: false, restartCount: 0, state: { waiting: { reason: 'ErrImagePull' } } },
  pulling: { ready: false, restartCount: 0, state: { waiting: { reason: 'ContainerCreating' } } },
};

/** The shop on servers, whose claims are bound and get snapshots. An image such as `db:2-crashing` fails in the way that its tag names. */
export class ShopWithData extends Shop {
  /** The requests for local snapshots since the last command, each with all its claims. */
  requests: (Omit<ClaimSnapshotRequest, 'others'> & { readonly claims: readonly string[] })[] = [];
  /** What the nodes respond to them. */
  result: SnapshotResult = {};
  private readonly failures = new Map<string, string>();

  constructor(private readonly storageClassName = 'local-path') {
    super();
    this.unclaimed = [];
    const { clock } = this.session().objects;
    const setTimer = clock.setTimer.bind(clock);
    // The shop's cluster acts whenever the engine pauses.
    jest.spyOn(clock, 'setTimer').mockImplementation((...call) => {
      const timer = setTimer(...call);
      for (const pod of this.api.list(resources.pods))
        this.api.edit(resources.pods, keyOf(pod), (one) => this.setStatus(one));
      this.serveClaims();
      return timer;
    });
  }

  override up(...call: Parameters<Shop['up']>): ReturnType<Shop['up']> {
    this.requests = [];
    return super.up(...call);
  }

  /** From now on, the image fails as if its tag had this end. */
  failAs(image: string, tag: string): void {
    this.failures.set(image, tag);
  }

  imageOf(service: string): string | undefined {
    const key = `shop/${service}`;
    const workload = this.api.get(resources.deployments, key) ?? this.api.get(resources.jobs, key);
    return workload?.spec?.template.spec?.containers[0]?.image;
  }

  private serveClaims(): void {
    const { api, storageClassName } = this;
    for (const claim of api.list(resources.persistentVolumeClaims)) {
      const name = claim.metadata!.name!;
      const request = readClaimRequest(claim);
      const isAsked = request !== undefined && request.result === undefined;
      if (claim.status?.phase === 'Bound' && !isAsked) continue;
      if (isAsked) this.requests.push({ ...request, claims: [name, ...request.others] });
      api.edit(resources.persistentVolumeClaims, `shop/${name}`, (one) => {
        Object.assign(one, { spec: { ...one.spec, storageClassName }, status: { phase: 'Bound' } });
        if (isAsked)
          one.metadata!.annotations![localSnapshots.claimRequest] = JSON.stringify({ ...request, result: this.result });
      });
    }
    for (const { metadata } of api.list(volumeSnapshots).filter(({ status }) => status?.readyToUse !== true))
      api.edit(volumeSnapshots, `shop/${metadata!.name}`, (one) =>
        Object.assign(one, { status: { readyToUse: true } }),
      );
  }

  private setStatus({ spec, status }: Pod): void {
    const { name = '', image = '' } = spec?.containers[0] ?? {};
    const failure = statusesByTag[this.failures.get(image) ?? image.split('-').at(-1)!];
    if (failure !== undefined && status?.phase === 'Running')
      status.containerStatuses = [{ name, image, imageID: '', ...failure }];
  }
}
