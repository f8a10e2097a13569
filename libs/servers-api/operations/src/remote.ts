import { type Problem } from '#diagnosis';
import { type Action, type BackupList, type Caller, parseAction, type ServerList, type VolumeList } from '#servers-api';
import { body, bytes, json, noBody, type OperationGroup } from './operation';

export type ActionRequest = Action & Caller;

const caller = body<Caller>((z) => z.object({ user: z.string(), namespace: z.string(), isClusterWide: z.boolean() }));

/** `parseAction` refuses an unknown option, because ignoring an option such as `dryRun` would do what the user has not asked for. */
const actionRequest = body<ActionRequest>((z) =>
  z.parsedBy(
    z.object({
      user: z.string(),
      isClusterWide: z.boolean(),
      type: z.string(),
      namespace: z.string(),
      name: z.string(),
      options: z.object({}),
    }),
    (request) => ({ ...request, ...parseAction(request.type, request.namespace, request.name, request.options) }),
    'must have the type, namespace, name and options of an action',
  ),
);

/** A gateway sends these for requests of the servers' API that it has authorized. */
export const remote = {
  servers: {
    path: 'remote/servers',
    description: 'Lists the machines and the problems of the cluster.',
    since: '0.3.0',
    servedBy: ['server'],
    callers: 'administrators',
    request: caller,
    response: json<ServerList>(),
  },
  problems: {
    path: 'remote/problems',
    description: 'Lists the problems of the cluster, without measuring disks.',
    since: '0.4.0',
    servedBy: ['server'],
    callers: 'administrators',
    request: noBody,
    response: json<readonly Problem[]>(),
  },
  backups: {
    path: 'remote/backups',
    description: 'Lists the backups, as the user may see them.',
    since: '0.3.0',
    servedBy: ['server'],
    callers: 'administrators',
    request: caller,
    response: json<BackupList>(),
  },
  volumes: {
    path: 'remote/volumes',
    description: 'Lists the volumes that the user may see.',
    since: '0.3.0',
    servedBy: ['server'],
    callers: 'administrators',
    request: caller,
    response: json<VolumeList>(),
  },
  act: {
    path: 'remote/act',
    description: 'Starts an action, and sends one `Progress` in each line.',
    since: '0.3.0',
    servedBy: ['server'],
    callers: 'administrators',
    request: actionRequest,
    response: bytes,
  },
} satisfies OperationGroup;
