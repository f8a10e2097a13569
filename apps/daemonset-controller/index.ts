export { DaemonSetControllerModule } from './src/daemonset-controller.module';
