// Measures what a changed layer of a large image costs on three servers.
import { runInLab } from './servers-lab.mjs';

runInLab('test/server/images', '-t', 'figures');
