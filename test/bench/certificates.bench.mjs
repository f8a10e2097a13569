// Measures the time from an applied Ingress to a valid certificate on three servers, with Pebble as the CA.
import { runInLab } from './servers-lab.mjs';

runInLab('test/server/certificates', '-t', 'figures');
