export { ResourceControllerModule } from './src/resource-controller.module';
