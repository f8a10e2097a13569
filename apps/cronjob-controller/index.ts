export { CronJobControllerModule } from './src/cronjob-controller.module';
