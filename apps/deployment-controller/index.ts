export { DeploymentControllerModule } from './src/deployment-controller.module';
