import { resolve } from 'node:path';
import { type StoreConnectionOptions, toUserError } from '#cluster';
import { formatBytes, UserError } from '#machinery';
import { type PlanFlags } from '#plans';
import { saveStoreSnapshot } from '#snapshot';
import { parseInitialCluster, restoreSnapshot, snapshotStatus } from '#store';
import { type OutputOptions, printJson, terminalDialog } from '#terminal';
import { idOf } from './store-member';

export async function saveSnapshot(file: string, options: StoreConnectionOptions & PlanFlags): Promise<void> {
  const size = await saveStoreSnapshot(terminalDialog, file, options);
  if (size === undefined) return;
  console.log(`Snapshot saved at ${file}: ${formatBytes(size)}. It contains all Secrets: keep it private.`);
}

export async function showSnapshot(
  file: string,
  options: OutputOptions & { readonly skipHashCheck: boolean },
): Promise<void> {
  const status = await snapshotStatus(file, { isBare: options.skipHashCheck }).catch((error: unknown) => {
    throw toUserError(error);
  });
  if (options.output === 'json') return printJson(status);
  console.log(`revision   ${status.revision}`);
  console.log(`compacted  ${status.compactRevision < 0 ? 'never' : status.compactRevision}`);
  console.log(`keys       ${status.keys}`);
  console.log(`size       ${formatBytes(status.bytes)}`);
  console.log(`hash       ${status.hash.toString(16).padStart(8, '0')}`);
  console.log(`members    ${status.members.join(', ') || '<one, alone>'}`);
}

export interface RestoreCommandOptions {
  readonly dataDir: string;
  readonly name: string;
  readonly initialCluster?: readonly string[];
  readonly initialClusterToken: string;
  readonly initialPeerUrls?: readonly string[];
  readonly bumpRevision?: number;
  readonly skipHashCheck: boolean;
}

/** Creates the data directory of a member of a new cluster from a snapshot. */
export async function restore(file: string, options: RestoreCommandOptions): Promise<void> {
  const directory = resolve(options.dataDir);
  try {
    const cluster = clusterOf(options);
    const restored = await restoreSnapshot({
      file,
      directory,
      ...(options.bumpRevision === undefined ? {} : { revisionBump: options.bumpRevision }),
      isBare: options.skipHashCheck,
      ...(cluster === undefined ? {} : { cluster }),
    });
    const { revision, members } = restored;
    console.log(`Restored to ${directory}: member ${idOf({ id: restored.memberId })} of ${members.length}.`);
    console.log(`The new cluster begins at revision ${revision}.\n\nStart it with:\n\nSTORE_DATA_DIR=${directory}`);
    if (options.initialCluster !== undefined) {
      console.log(`STORE_NAME=${options.name}\nSTORE_INITIAL_CLUSTER=${options.initialCluster.join(',')}`);
      console.log('\nRestore the same file on every other member before they start.');
    }
  } catch (error) {
    throw toUserError(error);
  }
}

function clusterOf({ name, initialCluster, initialClusterToken: token, initialPeerUrls }: RestoreCommandOptions) {
  if (initialCluster === undefined) {
    if (initialPeerUrls === undefined) return undefined;
    throw new UserError('--initial-peer-urls needs --initial-cluster');
  }
  const members = parseInitialCluster(initialCluster, name, { list: '--initial-cluster', name: '--name' });
  const own = members.filter((member) => member.name === name).map(({ peerUrl }) => peerUrl);
  return { initialCluster: members, token, peerUrls: initialPeerUrls ?? own };
}
