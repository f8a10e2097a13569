import { type IngressClass, resources } from '#api';
import { type ObjectClient } from '#client';
import {
  type EventRecorder,
  InjectClient,
  type Lister,
  InjectLister,
  InjectRecorder,
  InjectWatches,
  KeyReconciler,
  type Watches,
} from '#controller';
import { type Stored, ignoring } from '#machinery';
import { controllerName, defaultClassAnnotation, isDefaultClass } from '../rules/ingress-classes';

const name = 'nestor';

/** Creates the IngressClass `nestor` when a term begins. It is the default one if there is no other. Reports parameters of classes. */
@KeyReconciler({ name: 'ingress_class', workers: 1, keys: [name] })
export class IngressClassReconciler implements KeyReconciler {
  constructor(
    @InjectClient() private readonly client: ObjectClient,
    @InjectRecorder('ingress') private readonly recorder: EventRecorder,
    @InjectLister(resources.ingressClasses) private readonly classes: Lister<IngressClass>,
    @InjectWatches() watches: Watches,
  ) {
    const withParameters = ({ metadata, spec }: Stored<IngressClass>): string[] =>
      spec?.controller === controllerName && spec.parameters !== undefined ? [metadata.name] : [];
    watches.mapped(resources.ingressClasses, withParameters);
  }

  async reconcile(key: string): Promise<void> {
    const found = this.classes.get('', key);
    if (found?.spec?.controller === controllerName && found.spec.parameters !== undefined) {
      this.recorder.event(found, 'Warning', 'IgnoredField', 'spec.parameters has no effect');
    }
    if (key !== name || found !== undefined) return;
    const isDefault = !this.classes.list().some(isDefaultClass);
    const annotations = isDefault ? { annotations: { [defaultClassAnnotation]: 'true' } } : {};
    await ignoring(
      this.client.create(resources.ingressClasses, {
        apiVersion: 'networking.k8s.io/v1',
        kind: 'IngressClass',
        metadata: { name, ...annotations },
        spec: { controller: controllerName },
      }),
      'AlreadyExists',
    );
  }
}
