import type { ZodMiniType } from 'zod/mini';
import { type BackupSummary } from '#servers-api';
import { type BackupManifest, type LocalVolume } from '#snapshot';
import { body, bytes, json, noBody, type OperationGroup } from './operation';
import type { Schemas } from './schemas';

export type ClusterVolume = BackupManifest['volumes'][number] & {
  readonly path: string;
  readonly createdAt?: string;
  /** The PersistentVolume is annotated as having held data (`localPath.used`), so a missing directory on its node means data loss. */
  readonly wasUsed?: boolean;
};

/** `hasData` is false for a volume that the backup lacks. */
export type HeldVolume = Pick<LocalVolume, 'name' | 'path'> & { readonly hasData: boolean };

export interface DiskReport {
  /** The volumes whose directories exist. */
  readonly volumes: readonly string[];
  /** The bytes that restored volumes may take. */
  readonly room: number;
}

/** The volumes that a backup wants from one server, with their claims. */
export type VolumesRequest = BackupManifest['volumes'];

export interface UploadRequest {
  /** The name of the backup. */
  readonly backup: string;
  readonly claims: VolumesRequest;
}

export interface NodeRequest {
  readonly node: string;
}

export interface HeldDataRequest extends NodeRequest {
  /** The name of the volume. */
  readonly name: string;
}

export interface ReceiveRequest {
  /** The address of the server that holds the restored volumes. */
  readonly holder: string;
}

const nodeRequest = body<NodeRequest>((z) => z.object({ node: z.name }));

const volumesSchema = (z: Schemas): ZodMiniType<VolumesRequest> =>
  z.array(
    z.object({
      name: z.name,
      node: z.string(),
      claim: z.optional(z.string()),
      isBound: z.optional(z.boolean()),
      isReplicated: z.optional(z.boolean()),
      standby: z.optional(z.string()),
      isSuperseded: z.optional(z.boolean()),
    }),
  );

export const backup = {
  list: {
    path: 'backup/list',
    description: "Lists the backups in this server's backup location.",
    since: '0.1.0',
    servedBy: ['server'],
    callers: 'administrators',
    request: noBody,
    response: json<BackupSummary[]>(),
  },
  volumes: {
    path: 'backup/volumes',
    description: "Sends this server's volumes as tar entries, for a backup.",
    since: '0.1.0',
    servedBy: ['server'],
    callers: 'administrators',
    request: body<VolumesRequest>(volumesSchema),
    response: bytes,
  },
  upload: {
    path: 'backup/upload',
    description:
      "Uploads this server's volumes to its restic repository, and sends the tar entries that say where they are.",
    since: '0.4.0',
    servedBy: ['server'],
    callers: 'administrators',
    request: body<UploadRequest>((z) =>
      z.object({
        backup: z.where(z.string(), (name) => /^[\w-]+$/.test(name), 'must be the name of a backup'),
        claims: volumesSchema(z),
      }),
    ),
    response: bytes,
  },
  bound: {
    path: 'backup/bound',
    description: 'Lists the local volumes that are bound to a node.',
    since: '0.1.0',
    servedBy: ['server'],
    callers: 'node',
    request: nodeRequest,
    response: json<ClusterVolume[]>(),
  },
  held: {
    path: 'backup/held',
    description: 'Lists the restored volumes that this server holds for a node.',
    since: '0.1.0',
    servedBy: ['server'],
    callers: 'node',
    request: nodeRequest,
    response: json<HeldVolume[]>(),
  },
  heldData: {
    path: 'backup/held-data',
    description: 'Sends one restored volume to its node, as a tar archive.',
    since: '0.1.0',
    servedBy: ['server'],
    callers: 'node',
    request: body<HeldDataRequest>((z) => z.object({ node: z.name, name: z.name })),
    response: bytes,
  },
  release: {
    path: 'backup/release',
    description: 'Deletes the restored volumes that this server holds for a node.',
    since: '0.1.0',
    servedBy: ['server'],
    callers: 'node',
    request: nodeRequest,
    response: json<void>(),
  },
} satisfies OperationGroup;

export const restore = {
  volumes: {
    path: 'restore/volumes',
    description: 'Reports which local volumes the machine has, and its room for more.',
    since: '0.2.0',
    servedBy: ['server', 'worker'],
    callers: 'administrators',
    request: noBody,
    response: json<DiskReport>(),
  },
  receive: {
    path: 'restore/receive',
    description: 'Fetches the restored volumes that a server holds for this machine.',
    since: '0.2.0',
    servedBy: ['server', 'worker'],
    callers: 'administrators',
    request: body<ReceiveRequest>((z) => z.object({ holder: z.address })),
    response: json<void>(),
  },
} satisfies OperationGroup;
