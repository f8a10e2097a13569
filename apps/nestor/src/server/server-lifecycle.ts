import {
  initServer,
  joinServer,
  leaveCluster,
  recoverCluster,
  removeFromCluster,
  repairServer,
  restoreServer,
} from '../../../server';
import { isConfirmed } from '../options/confirmation';

const terminal = { say: console.log, warn: console.error, confirm: isConfirmed };

/** The commands that create, repair or remove a server, with their questions and output on the terminal. */
export const lifecycle = {
  init: initServer.bind(undefined, terminal),
  join: joinServer.bind(undefined, terminal),
  leave: leaveCluster.bind(undefined, terminal),
  remove: removeFromCluster.bind(undefined, terminal),
  recover: recoverCluster.bind(undefined, terminal),
  repair: repairServer.bind(undefined, terminal),
  restore: restoreServer.bind(undefined, terminal),
};
