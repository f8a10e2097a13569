export { NodeControllerModule } from './src/node-controller.module';
