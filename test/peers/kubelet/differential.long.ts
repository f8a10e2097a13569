/** @needs root nats busybox cni kubelet */
import { ServersLab } from '../../server/servers-lab';
import { describeComparison } from './differential-comparison';
import { DifferentialLab } from './differential-lab';

jest.setTimeout(10 * 60_000);

describe('a node beside a kubelet', () => {
  let lab: DifferentialLab;

  beforeAll(async () => {
    lab = new DifferentialLab(await ServersLab.create(2));
  });
  afterAll(() => lab.destroy());

  describeComparison(() => lab);
});
