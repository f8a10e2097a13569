export { StatefulSetControllerModule } from './src/statefulset-controller.module';
