import { resources } from '#api';
import { anonymousClaimName, objectId, type ServicePlan, type Note } from '#compose';
import { annotatePins, type Pins, selectPins } from '#images/pins';
import { KeyedMutex } from '#machinery';
import { isPodTerminal } from '#pods';
import { checkImportEnded } from '../state/import-state';
import { type Observer } from '../state/observer';
import { type LivePod } from '../state/pod-state';
import { type LiveObject, type ProjectObjects, volumesByClaim } from '../state/project-objects';
import { failureOf } from '../state/service-state';

type VolumeCopy = NonNullable<ServicePlan['volumeCopy']>;
type PodTest = (pod: LivePod) => boolean;

/** On a claim: the images that have had their chance to fill it. */
const filledAnnotation = 'compose.nestor.dev/filled-from';
const REMEMBERED_IMAGES = 50;

/** Docker gives a service new anonymous volumes after `down`. Here it keeps them, and they may hide the files of a new image. */
export function reportKeptVolumes(services: readonly ServicePlan[], existing: readonly LiveObject[], note: Note): void {
  const filled = volumesByClaim(existing.filter(({ metadata }) => metadata?.annotations?.[filledAnnotation]));
  for (const { workload, objects } of services) {
    if (existing.some((one) => objectId(one) === objectId(workload))) continue;
    for (const [claim, volume] of volumesByClaim(objects)) {
      if (!filled.has(claim) || claim !== anonymousClaimName(volume)) continue;
      const advice = `if you want the image's files instead, up -V ${volume.split(':')[0]} deletes that data`;
      note(undefined, `the anonymous volume ${volume} still has the data of an earlier container; ${advice}`);
    }
  }
}

/** Fills empty volumes with what the images have at their mount points, as Docker does. */
export class VolumeCopier {
  private readonly mutex = new KeyedMutex();

  constructor(
    private readonly objects: ProjectObjects,
    private readonly observer: Observer,
    private readonly note: Note,
    /** The versions of uploaded images for the pods. */
    private readonly pins: Pins = new Map(),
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
        checkImportEnded({ metadata });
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
  run(service: string, pod: VolumeCopy['pod']): Promise<LivePod> {
    return this.withPod(service, pod, isPodTerminal, (ended) => ended);
  }

  /** Like `run`, but calls `use` as soon as `isReached` holds for the pod. */
  async withPod<T>(service: string, pod: VolumeCopy['pod'], isReached: PodTest, use: (pod: LivePod) => T | Promise<T>) {
    const annotations = { ...pod.metadata.annotations, ...annotatePins(selectPins(pod.spec, this.pins)) };
    await this.objects.apply(pod, { ...pod, metadata: { ...pod.metadata, annotations } });
    try {
      return await use(await this.waitFor(service, pod, isReached));
    } finally {
      const live = await this.objects.find('Pod', pod.metadata.name);
      await this.objects.remove(live === undefined ? [] : [live]);
    }
  }

  private waitFor(service: string, manifest: VolumeCopy['pod'], isReached: PodTest): Promise<LivePod> {
    return this.observer.whileWatching(async (pause) => {
      for (;;) {
        const observation = await this.observer.observe();
        const pod = observation.pods.find(({ metadata }) => metadata?.name === manifest.metadata.name);
        if (pod !== undefined && isReached(pod)) return pod;
        const failure = (pod && failureOf(pod, observation)) ?? this.observer.timeout;
        if (failure !== undefined)
          throw await this.observer.explain([{ object: manifest, message: `service ${service} ${failure}` }]);
        this.observer.showWaiting([`the image and the volumes of ${service}`]);
        await pause();
      }
    });
  }

  private reportResult(service: string, { status }: LivePod): void {
    if (status?.phase === 'Succeeded') return;
    const reason = status?.containerStatuses?.[0]?.state?.terminated?.message?.trim().split('\n')[0] ?? status?.message;
    this.note(
      undefined,
      `the new volumes of ${service} lack the image's files, which needs sh and cp in the image: ${reason}`,
    );
  }
}
