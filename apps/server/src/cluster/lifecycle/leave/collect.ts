import {
  holderOf,
  deletedVolumes,
  readCredentials,
  readKnownServers,
  readServerIdentity,
  recordedClaim,
  type ServerDirectory,
  storedVolumes,
  withCluster,
} from '#cluster';
import { errorMessage } from '#machinery';
import { heldFolder } from '../../../backups/restored-volumes';
import { readPool, surveyMembers, surveyVolumes } from '../survey';
import { type LeaveFacts } from './plan';

export interface LeaveOptions {
  readonly dataDir: string;
  readonly force: boolean;
  readonly deleteVolumes: boolean;
  readonly dryRun: boolean;
  readonly yes?: boolean;
  /** For each wait, in milliseconds: for evictions, for moves of volumes, and for new standbys. */
  readonly timeout: number;
}

export async function collectLeave(directory: ServerDirectory, options: LeaveOptions): Promise<LeaveFacts> {
  const self = readServerIdentity(directory);
  const others = readKnownServers(directory, self).slice(1);
  const isLast = others.length === 0;
  const members = isLast ? 'this is the last server' : await surveyMembers(directory, others).catch(errorMessage);
  const isRunning = (await holderOf(directory)) !== undefined;
  const { force, deleteVolumes, dryRun } = options;
  return collectData(directory, { self, force, deleteVolumes, isLast, isRunning, members }, dryRun);
}

/** Adds the facts about data, which change while the server leaves, or replaces them. */
export async function collectData(
  directory: ServerDirectory,
  facts: Pick<LeaveFacts, 'self' | 'force' | 'deleteVolumes' | 'isLast' | 'isRunning' | 'members'>,
  isDryRun = false,
): Promise<LeaveFacts> {
  return {
    ...facts,
    ...listDirectories(directory),
    records: await readPool(directory, isDryRun),
    cluster: await askCluster(directory, facts),
  };
}

export function listDirectories(
  directory: ServerDirectory,
): Pick<LeaveFacts, 'localVolumes' | 'heldVolumes' | 'deletedVolumes' | 'claims'> {
  const deleted = deletedVolumes(directory.nodes);
  const localVolumes = storedVolumes(directory.nodes).filter((path) => !deleted.includes(path));
  return {
    localVolumes,
    heldVolumes: storedVolumes(heldFolder(directory)),
    deletedVolumes: deleted,
    claims: Object.fromEntries([...localVolumes, ...deleted].map((path) => [path, recordedClaim(path)])),
  };
}

/** For a machine whose server is half created or half removed, and so has no identity. */
export function collectLeftovers(
  directory: ServerDirectory,
  { deleteVolumes, dryRun }: LeaveOptions,
): Promise<LeaveFacts> {
  const self = { name: 'this machine', address: '' };
  return collectData(
    directory,
    { self, force: true, deleteVolumes, isLast: true, isRunning: false, members: [] },
    dryRun,
  );
}

/** Asks the other servers, because this server's gateway stops when it leaves the store. */
async function askCluster(
  { root }: ServerDirectory,
  { self, members, isLast, isRunning }: Pick<LeaveFacts, 'self' | 'members' | 'isLast' | 'isRunning'>,
): Promise<LeaveFacts['cluster']> {
  const listed = typeof members === 'string' ? [] : members;
  const others = listed.filter(({ address, isUp }) => isUp && address !== self.address);
  let problem = 'no other server responds';
  for (const { address } of isLast && isRunning ? [self] : others) {
    try {
      const access = await readCredentials({ dataDir: root });
      return await withCluster(
        { ...access, server: `https://${address}:${new URL(access.server).port || 443}` },
        surveyVolumes,
      );
    } catch (error) {
      problem = errorMessage(error);
    }
  }
  return problem;
}
