import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { UserError } from '#machinery';
import { dataDirectory, type DataDirectory } from '../data-directory/data-directory';

/** Paths in the data directory of a server. Store, pods and volumes are where `nestor up` has them. */
export interface ServerDirectory extends DataDirectory {
  /** Has everything that only a server needs. */
  readonly server: string;
  /** See `ServerIdentity`. The directory belongs to a server if this file exists. */
  readonly serverFile: string;
  /**
   * Without `serverFile`, this file says that a server was half created or half removed, so the next command may remove the rest. Each
   * line names a volume that is only a copy from a backup.
   */
  readonly incompleteFile: string;
  /** The last known list of servers, for a start while the store has no quorum. */
  readonly serversFile: string;
  /** A folder for each component, as `nestor pki init` creates them. */
  readonly serverPki: string;
  /** The keys that all servers share. A joining server gets a copy of the whole folder. */
  readonly authority: string;
  /** The EncryptionConfiguration that `init` has generated. Older clusters have none, nor do clusters that began with their own. */
  readonly encryptionFile: string;
  /** A log file for each process. */
  readonly logs: string;
  /** Exists once a command has started the log service. */
  readonly logsMarker: string;
  /** Copies of the files that the `cluster.yaml` of the inviting server names. */
  readonly settingFiles: string;
  /** Identifies the `init --ssh` or `restore --ssh` that has created this server, so that the same command can be repeated. */
  readonly sshCommandFile: string;
  /** The blobs of uploaded images. */
  readonly uploads: string;
}

/** How the other servers know a server. Its node and its store member have the same name. */
export interface ServerAddress {
  readonly name: string;
  /** IPv4. */
  readonly address: string;
}

/** What `init` or `join` has decided for this machine. */
export interface ServerIdentity extends ServerAddress {
  readonly runtime: 'docker' | 'native' | 'fake';
  /** `existing`: an empty store member asks the other servers for the data. `new`: it founds a store. */
  readonly storeState: 'new' | 'existing';
  /** The store member has voted, so an empty folder `store` means that its data is lost. */
  readonly hasStore?: boolean;
  /** The recoveries of the cluster that this server knows, oldest first. */
  readonly recoveries?: readonly Recovery[];
  /** The last recovery has left this server out. It runs no processes until it is repaired. */
  readonly isSuperseded?: boolean;
  /** The decimal ID of this server's store member, until the store has its new address. */
  readonly movedMember?: string;
}

/** A run of `nestor server recover`. */
export interface Recovery {
  readonly id: string;
  readonly time: string;
  readonly survivor: ServerAddress;
  readonly dropped: readonly ServerAddress[];
  /** Nestor's version at that time. Absent before 0.3.0, when replicated volumes did not yet take part in recoveries. */
  readonly version?: string;
  /** The store came from a backup, with `nestor server recover --from-backup`. Absent before 0.4.0. */
  readonly isFromBackup?: boolean;
}

export const defaultServerRoot = '/var/lib/nestor';
export const unitFile = '/etc/systemd/system/nestor-server.service';

export function serverDirectory(path: string): ServerDirectory {
  const directory = dataDirectory(path);
  const server = join(directory.root, 'server');
  return {
    ...directory,
    server,
    serverFile: join(server, 'server.json'),
    incompleteFile: join(directory.root, 'nestor.incomplete'),
    serversFile: join(server, 'servers.json'),
    serverPki: join(server, 'pki'),
    authority: join(server, 'pki', 'authority'),
    encryptionFile: join(server, 'pki', 'authority', 'encryption.yaml'),
    logs: join(server, 'logs'),
    logsMarker: join(server, 'collects-logs'),
    sshCommandFile: join(server, 'ssh-command'),
    uploads: join(server, 'uploads'),
    settingFiles: join(server, 'settings'),
  };
}

/** Also true for the directory of the systemd unit, which only root can look into. */
export function isServerDirectory(path: string): boolean {
  const { root, serverFile, incompleteFile } = serverDirectory(path);
  return existsSync(serverFile) || existsSync(incompleteFile) || root === unitRoot();
}

/** The data directory of this machine's server, if it has one: that of the systemd unit, or the default. */
export function machineServerRoot(): string | undefined {
  return unitRoot() ?? (isServerDirectory(defaultServerRoot) ? defaultServerRoot : undefined);
}

/** The data directory in the systemd unit, if there is one. */
export function unitRoot(): string | undefined {
  const unit = existsSync(unitFile) ? readFileSync(unitFile, 'utf8') : '';
  return /^Environment="NESTOR_HOME=(.+)"$/m.exec(unit)?.[1];
}

/** @throws UserError if the directory belongs to no server */
export function readServerIdentity({ root, serverFile }: ServerDirectory): ServerIdentity {
  try {
    return JSON.parse(readFileSync(serverFile, 'utf8')) as ServerIdentity;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'EACCES') throw new UserError(`no permission to read ${root}; run the command with sudo`);
    if (code === 'ENOENT')
      throw new UserError(`there is no server in ${root}; create one with nestor server init or nestor server join`);
    if (error instanceof SyntaxError) throw new UserError(`${serverFile} is damaged: ${error.message}`);
    throw error;
  }
}
