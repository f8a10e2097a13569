export { VolumeControllerModule } from './src/volume-controller.module';
