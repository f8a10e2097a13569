import { resources } from '#api';
import { type ClusterAccess, createKubeconfigClient, type ObjectClient } from '#client';
import { type Permission } from '#diagnosis';
import { ApiError } from '#machinery';

/** Permissions beyond these count as granted. */
const MAX_REVIEWS = 30;

/** @returns the permissions that the user lacks, as JSON */
export async function findDenied(access: ClusterAccess, permissions: readonly Permission[]): Promise<Set<string>> {
  const distinct = [...new Map(permissions.map((one) => [JSON.stringify(one), one]))].slice(0, MAX_REVIEWS);
  const client = createKubeconfigClient(access, { userAgent: 'nestor', connections: 1, isShortLived: true });
  try {
    const denials = distinct.map(async ([key, permission]) => ((await isAllowed(client, permission)) ? [] : key));
    return new Set((await Promise.all(denials)).flat());
  } finally {
    await client.close();
  }
}

/** True also if the review fails: the step's own command then tells the user. */
async function isAllowed(client: ObjectClient, resourceAttributes: Permission): Promise<boolean> {
  try {
    const review = await client.create(resources.selfSubjectAccessReviews, { spec: { resourceAttributes } });
    return review.status?.allowed !== false;
  } catch (error) {
    if (error instanceof ApiError) return true;
    throw error;
  }
}
