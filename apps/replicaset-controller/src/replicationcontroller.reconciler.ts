import { type ReplicationController, resources } from '#api';
import { type ObjectClient } from '#client';
import {
  type ControllerDependencies,
  type Watches,
  InjectClient,
  InjectDependencies,
  InjectWatches,
  Reconciler,
} from '#controller';
import { replicationControllerKind } from './replica-kind';
import { ReplicaReconciler } from './replica.reconciler';

@Reconciler({ for: resources.replicationControllers, owns: [resources.pods], workers: 4 })
export class ReplicationControllerReconciler extends ReplicaReconciler<ReplicationController> {
  constructor(
    @InjectDependencies() dependencies: ControllerDependencies,
    @InjectWatches() watches: Watches,
    @InjectClient('replication-controller') client: ObjectClient,
  ) {
    super(replicationControllerKind, { ...dependencies, client }, watches);
  }
}
