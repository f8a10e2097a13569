export { AddressPool } from './src/load-balancers/address-pool';
export { ServiceControllerModule } from './src/service-controller.module';
