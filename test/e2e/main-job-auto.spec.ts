/** @needs only-node containers */
import { NestorCluster } from '../tools/nestor';
import { has } from '../tools/requirements';
import { describeComponents } from './components';
import { dockerMachine, nativeMachine } from './machines';
import { describeMainJob } from './main-job';

// Part of `npm test`: requires only Node, npm and Debian's essential packages, and uses the default runtime of `nestor up`.
describe('a Deployment from apply to purge, on the default runtime', () => {
  const cluster = new NestorCluster({ runtime: 'auto', ingress: true });

  describe('each component', () => {
    describeComponents(cluster);
  });
  describeMainJob(has('docker') ? dockerMachine(cluster) : nativeMachine(cluster));
});
