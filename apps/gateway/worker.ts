import { busPermissions, groupsOf } from '#process';
import { isolateNameLookups } from '#process/lookups';
import { components } from '../components';
import { runWorker } from './src/worker-process';

isolateNameLookups();
runWorker({ groupsOf, actsAs: busPermissions(components) });
