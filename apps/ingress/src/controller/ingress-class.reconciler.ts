import { type IngressClass, resources } from '#api';
import { type ControllerDependencies, InjectDependencies, type Lister, Reconciler, type Watches } from '#controller';
import { type DeepReadonly, hasReason } from '#machinery';
import { controllerName, defaultClassAnnotation, isDefaultClass } from '../rules/ingress-classes';

const name = 'nestor';

/** Creates the IngressClass `nestor` when a term begins. It is the default one if there is no other. Reports parameters of classes. */
@Reconciler({ name: 'ingress_class', workers: 1 })
export class IngressClassReconciler implements Reconciler {
  private classes!: Lister<IngressClass>;
  private start!: () => void;

  constructor(@InjectDependencies() private readonly dependencies: ControllerDependencies) {}

  watch(watches: Watches): void {
    const withParameters = ({ metadata, spec }: DeepReadonly<IngressClass>): string[] =>
      spec?.controller === controllerName && spec.parameters !== undefined ? [metadata?.name ?? ''] : [];
    this.classes = watches.mapped(resources.ingressClasses, withParameters).lister;
    this.start = () => watches.queue.add(name);
  }

  lead(): void {
    this.start();
  }

  async reconcile(key: string): Promise<void> {
    const found = this.classes.get('', key);
    if (found?.spec?.controller === controllerName && found.spec.parameters !== undefined) {
      this.dependencies.recorder('ingress').event(found, 'Warning', 'IgnoredField', 'spec.parameters has no effect');
    }
    if (key !== name || found !== undefined) return;
    const isDefault = !this.classes.list().some(isDefaultClass);
    const annotations = isDefault ? { annotations: { [defaultClassAnnotation]: 'true' } } : {};
    try {
      await this.dependencies.client.create(resources.ingressClasses, {
        apiVersion: 'networking.k8s.io/v1',
        kind: 'IngressClass',
        metadata: { name, ...annotations },
        spec: { controller: controllerName },
      });
    } catch (error) {
      if (!hasReason(error, 'AlreadyExists')) throw error;
    }
  }
}
