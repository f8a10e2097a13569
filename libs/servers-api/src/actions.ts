import { badRequest, genericServerResponse, isDns1123Label, isDns1123Subdomain, isObject } from '#machinery';

export const serversApi = { group: 'servers.nestor.dev', version: 'v1alpha1' } as const;

/** The flags of the commands. */
export interface ActionOptions {
  readonly dryRun?: boolean;
  /** From the progress of a dry run. The server applies no other plan. */
  readonly planDigest?: string;
  /** The names of the risks that the user accepts. Clients leave it out unless it has one, because older servers refuse the option. */
  readonly accept?: readonly string[];
  readonly overwrite?: boolean;
  /** Clients leave it out unless it is true, because older servers refuse the option. */
  readonly stopped?: boolean;
  readonly as?: string;
  readonly to?: string;
  readonly toNode?: string;
  readonly snapshot?: string;
  readonly volume?: string;
  readonly namespace?: string;
  readonly claim?: string;
  readonly node?: string;
}

const planOptions = ['dryRun', 'planDigest', 'accept'] as const;

/** The options that each action takes. Its name is the resource that RBAC must allow the user to create. */
export const actionOptions = {
  backups: [],
  'backups/restore': ['namespace', 'claim', 'node', 'as', 'toNode', 'overwrite', 'stopped', ...planOptions],
  'volumes/snapshot': ['as'],
  'volumes/delete-snapshot': ['snapshot', ...planOptions],
  'volumes/restore': ['snapshot', 'as'],
  'volumes/rollback': ['snapshot', ...planOptions],
  'volumes/promote': ['to', ...planOptions],
  'volumes/accept-loss': planOptions,
  'volumes/undelete': ['volume', 'as', ...planOptions],
  'volumes/measure': ['dryRun'],
} as const satisfies Record<string, readonly (keyof ActionOptions)[]>;

export interface Action {
  readonly type: keyof typeof actionOptions;
  /** Empty for backups. */
  readonly namespace: string;
  /** The claim or the backup. Empty for a new backup. */
  readonly name: string;
  readonly options: ActionOptions;
}

/** The actions that are commands of `nestor volume`. `volumes/measure` is only a step of `nestor volume migrate`. */
export type VolumeAction = Exclude<Extract<Action['type'], `volumes/${string}`>, 'volumes/measure'>;

/** What a gateway tells its supervisor about a request that it has authorized. */
export interface Caller {
  readonly user: string;
  readonly namespace: string;
  /** RBAC would allow this request in every namespace. */
  readonly isClusterWide: boolean;
}

const MAX_TEXT = 400;
const MAX_ACCEPTED_RISKS = 100;

/** @throws NotFound for an unknown action, BadRequest for an invalid name or option */
export function parseAction(type: string, namespace: string, name: string, options: unknown): Action {
  const isForVolume = type.startsWith('volumes/');
  const isNamespaceRight = isForVolume ? namespace !== '' : namespace === '';
  const isNameRight = type === 'backups' ? name === '' : name !== '';
  if (!isActionType(type) || !isNamespaceRight || !isNameRight) throw genericServerResponse(404);
  if (isForVolume && isDns1123Label(namespace).length + isDns1123Subdomain(name).length > 0)
    throw badRequest(`${JSON.stringify(`${namespace}/${name}`)} is not the name of a claim`);
  if (!isObject(options)) throw badRequest('the body must be a JSON object');
  const known: readonly string[] = actionOptions[type];
  for (const [key, value] of Object.entries(options)) {
    if (!known.includes(key)) throw badRequest(`${type} has no option ${JSON.stringify(key)}`);
    if (key === 'dryRun' || key === 'overwrite' || key === 'stopped') {
      if (typeof value !== 'boolean') throw badRequest(`${key} must be true or false`);
    } else if (key === 'accept') {
      if (!Array.isArray(value) || value.length > MAX_ACCEPTED_RISKS || !value.every(isOptionText))
        throw badRequest(`accept must be a list of at most ${MAX_ACCEPTED_RISKS} names of risks`);
    } else if (!isOptionText(value)) throw badRequest(`${key} must be a string of 1 to ${MAX_TEXT} characters`);
  }
  const missing = known.find((key) => !(key in options) && (key === 'snapshot' || type === 'volumes/restore'));
  if (missing !== undefined) throw badRequest(`${type} needs the option ${missing}`);
  const { as = '' }: ActionOptions = options;
  if (isForVolume && as.includes('/')) throw badRequest('as must be a name without a namespace');
  return { type, namespace, name, options };
}

function isOptionText(value: unknown): boolean {
  return typeof value === 'string' && value !== '' && value.length <= MAX_TEXT;
}

function isActionType(text: string): text is Action['type'] {
  return Object.hasOwn(actionOptions, text);
}
