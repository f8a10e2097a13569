import { type UserInfo } from '#kinds';

const prefix = 'system:node:';

/**
 * The name of the node whose agent a user is (`nodeidentifier.NodeIdentity`).
 * @returns undefined for users that are not nodes; '' for a node without a name
 */
export function nodeNameOf({ name, groups }: UserInfo): string | undefined {
  return name.startsWith(prefix) && groups.includes('system:nodes') ? name.slice(prefix.length) : undefined;
}
