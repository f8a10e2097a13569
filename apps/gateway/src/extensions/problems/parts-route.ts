import { partsPath, replicaStatePath } from '#bus/usage';
import { forbidden, genericServerResponse } from '#machinery';
import { processUser } from '#process';
import { type Authorizer } from '../../auth/authz/attributes';
import { jsonResult } from '../../core/request/api-result';
import { type PathRoute } from '../../core/request/path-route';
import { type PartsReader } from './parts-reader';
import { maySeeCluster } from './problems-route';

/** Serves the state of the control plane's parts to whoever gets all problems of the cluster. Gateways may read each other's state. */
export function partsRoute(reader: PartsReader, authorizer: Authorizer): PathRoute {
  return async ({ path, method, user }) => {
    if (path !== partsPath && path !== replicaStatePath) return undefined;
    if (method !== 'GET') throw genericServerResponse(405);
    const isFromPeer = path === replicaStatePath && user.name === processUser('gateway');
    if (!isFromPeer && !maySeeCluster(authorizer, user))
      throw forbidden({ group: '', resource: '' }, '', `User "${user.name}" may list neither nodes nor servers`);
    return jsonResult(200, await (path === partsPath ? reader.readParts() : reader.readOwnState()));
  };
}
