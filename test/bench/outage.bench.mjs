// Counts failed requests at the virtual address of three servers, with all cores busy and without a majority, for OUTAGE_MINUTES (10) each.
import { runInLab } from './servers-lab.mjs';

runInLab('test/server/failover/applications', '-t', 'figures');
