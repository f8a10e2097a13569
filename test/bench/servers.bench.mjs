// Measures a cluster of `nestor server` on three simulated machines: its setup, its memory, failover, recovery, and operations under load.
import { runInLab } from './servers-lab.mjs';

runInLab('test/server/(failover|recovery)/figures');
