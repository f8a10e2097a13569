// Measures when the dashboard's pages are usable, on a server with 100 Compose projects.
import { runInLab } from '../servers-lab.mjs';

runInLab('test/server/teams/figures');
