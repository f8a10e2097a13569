import { type BusCredentials, busCredentialsPath, type SubscriberGrant, type SubscriberRequest } from '#bus';
import { type ObjectClient } from '#client';
import { ApiError, UserError } from '#machinery';
import { createBusKey } from '#pki';

export type GrantRequest = Omit<SubscriberRequest, 'publicKey'>;
export type Grant = SubscriberGrant & BusCredentials;

/** Creates a key, and gets a token for it. Rejects with the API's error, or with `UserError` if the cluster has no public bus. */
export async function requestGrant(client: Pick<ObjectClient, 'raw'>, request: GrantRequest): Promise<Grant> {
  const { publicKey, seed } = await createBusKey();
  const body: SubscriberRequest = { publicKey, ...request };
  let response: Partial<SubscriberGrant>;
  try {
    response = (await client.raw({ method: 'POST', path: busCredentialsPath, body })) as Partial<SubscriberGrant>;
  } catch (error) {
    if (!isUnknownRoute(error)) throw error;
    throw new UserError('the cluster has no public bus: that needs Nestor 0.4.0 or later', { cause: error });
  }
  if (response.subjects === undefined)
    throw new UserError(
      "these are the credentials of one of Nestor's components; use those of a user or a ServiceAccount",
    );
  return { ...(response as SubscriberGrant), seed };
}

/** Other Kubernetes clusters, and Nestor 0.3 without brokers, respond with 404. Nestor 0.3 with brokers responds with 403, which only its text distinguishes from a missing role. */
function isUnknownRoute(error: unknown): boolean {
  return error instanceof ApiError && (error.code === 404 || error.message.includes('is no component of this cluster'));
}
