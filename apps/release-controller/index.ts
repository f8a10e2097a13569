export { ReleaseControllerModule } from './src/release-controller.module';
