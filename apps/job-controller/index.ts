export { JobControllerModule } from './src/job-controller.module';
