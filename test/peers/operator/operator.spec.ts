import { Cluster } from 'nestor/testing';
import { describeOperators } from './scenario';

let cluster: Cluster;
beforeAll(async () => {
  cluster = await Cluster.start();
});
afterAll(() => cluster.stop());

describe('operators on Nestor', () => {
  describeOperators(() => cluster.kubeconfig);
});
