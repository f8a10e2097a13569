import { resources } from '#api';
import { type ServicePlan, type Warn } from '#compose';
import { delay, KeyedMutex } from '#machinery';
import { type Observer } from '../state/observer';
import { type LivePod } from '../state/pod-state';
import { POLL_MS, type ProjectObjects } from '../state/project-objects';
import { failureOf } from '../state/service-state';

type VolumeCopy = NonNullable<ServicePlan['volumeCopy']>;

/** On a claim: the images that have had their chance to fill it. */
const filledAnnotation = 'compose.nestor.dev/filled-from';
const REMEMBERED_IMAGES = 50;

/** Fills empty volumes with what the images have at their mount points, as Docker does. */
export class VolumeCopier {
  private readonly mutex = new KeyedMutex();

  constructor(
    private readonly objects: ProjectObjects,
    private readonly observer: Observer,
    private readonly warn: Warn,
  ) {}

  /** Services that share volumes take turns, in the order in which they start. */
  async copyAll(services: readonly Pick<ServicePlan, 'name' | 'volumeCopy'>[]): Promise<void> {
    const copies = services.map(async ({ name, volumeCopy }) => {
      const group = volumeCopy?.pod.spec?.volumes?.map((volume) => volume.name).sort() ?? [];
      if (volumeCopy !== undefined) await this.mutex.run(group.join(), () => this.copy(name, volumeCopy));
    });
    const failed = (await Promise.allSettled(copies)).find((result) => result.status === 'rejected');
    if (failed !== undefined) throw failed.reason;
  }

  private async copy(service: string, { pod, claimNames }: VolumeCopy): Promise<void> {
    const { client, namespace } = this.objects;
    const image = pod.spec?.containers[0]?.image ?? '';
    const claims = await Promise.all(
      claimNames.map(async (name) => {
        const { metadata } = await client.get(resources.persistentVolumeClaims, { namespace, name });
        return { name, images: metadata?.annotations?.[filledAnnotation]?.split(',') ?? [] };
      }),
    );
    if (claims.every(({ images }) => images.includes(image))) return;
    this.reportResult(service, await this.run(service, pod));
    for (const { name, images } of claims) {
      const annotations = { [filledAnnotation]: [...images, image].slice(-REMEMBERED_IMAGES).join(',') };
      await client.patch(resources.persistentVolumeClaims, { namespace, name }, 'merge', { metadata: { annotations } });
    }
  }

  /** Runs a pod of a service's image to its end, and removes it. Rejects with `UserError` if it cannot start. */
  async run(service: string, pod: VolumeCopy['pod']): Promise<LivePod> {
    await this.objects.apply(pod, pod);
    try {
      return await this.waitForEnd(service, pod);
    } finally {
      const live = await this.objects.find('Pod', pod.metadata.name);
      await this.objects.remove(live === undefined ? [] : [live]);
    }
  }

  private async waitForEnd(service: string, manifest: VolumeCopy['pod']): Promise<LivePod> {
    for (;;) {
      const observation = await this.observer.observe();
      const pod = observation.pods.find(({ metadata }) => metadata?.name === manifest.metadata.name);
      if (pod?.status?.phase === 'Succeeded' || pod?.status?.phase === 'Failed') return pod;
      const failure = (pod && failureOf(pod, observation)) ?? this.observer.timeout;
      if (failure !== undefined)
        throw await this.observer.explain([{ object: manifest, message: `service ${service} ${failure}` }]);
      this.observer.showWaiting([`the image and the volumes of ${service}`]);
      await delay(this.objects.clock, POLL_MS);
    }
  }

  private reportResult(service: string, { status }: LivePod): void {
    if (status?.phase === 'Succeeded') return;
    const reason = status?.containerStatuses?.[0]?.state?.terminated?.message?.trim().split('\n')[0] ?? status?.message;
    this.warn(
      undefined,
      `the new volumes of ${service} lack the image's files, which needs sh and cp in the image: ${reason}`,
    );
  }
}
