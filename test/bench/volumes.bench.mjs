// Measures replicated volumes on three simulated machines under pgbench. It needs three times VOLUME_BENCH_GB (10) of free disk space.
import { runInLab } from './servers-lab.mjs';

runInLab('test/server/volumes/figures');
