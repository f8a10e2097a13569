import { asAdministrator, readKnownServers, readServerIdentity, type ServerDirectory } from '#cluster';
import { listClusterVolumes } from '../../../volumes/objects/cluster-volumes';
import { surveyMembers, surveyVolumes } from '../survey';
import { type RemoveFacts } from './plan';

/** @throws UserError if the store or the API does not respond */
export async function collectRemove(directory: ServerDirectory, target: string): Promise<RemoveFacts> {
  const self = readServerIdentity(directory);
  const members = await surveyMembers(directory, readKnownServers(directory, self));
  const volumes = await listClusterVolumes({ directory });
  return {
    self,
    target,
    members,
    localVolumes: volumes.filter(({ isReplicated }) => !isReplicated),
    cluster: await asAdministrator({ dataDir: directory.root }, surveyVolumes),
  };
}
