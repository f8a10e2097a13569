import { type ReplicaSet, resources } from '#api';
import { type ControllerDependencies, type Watches, InjectDependencies, InjectWatches, Reconciler } from '#controller';
import { replicaSetKind } from './replica-kind';
import { ReplicaReconciler } from './replica.reconciler';

@Reconciler({ for: resources.replicaSets, owns: [resources.pods] })
export class ReplicaSetReconciler extends ReplicaReconciler<ReplicaSet> {
  constructor(@InjectDependencies() dependencies: ControllerDependencies, @InjectWatches() watches: Watches) {
    super(replicaSetKind, dependencies, watches);
  }
}
