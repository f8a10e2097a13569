export { ReplicaSetControllerModule } from './src/replicaset-controller.module';
