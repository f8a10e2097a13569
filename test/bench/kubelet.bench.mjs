// Compares the start of pods and the cost of 100 idle pods with a kubelet and containerd.
import { runInLab } from './servers-lab.mjs';

runInLab('test/peers/kubelet/differential-speed');
