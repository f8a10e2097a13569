import { type CSIDriver } from '#api';
import { type DeepReadonly } from '#machinery';
import { requestToken } from '../payloads';
import { type VolumeContext, type VolumeServices } from '../volume';

/** The tokens of the pod's service account that a driver asks for (KEP-2047), as JSON by audience. Undefined if it asks for none. */
export async function driverTokens(
  context: VolumeContext,
  services: Pick<VolumeServices, 'client'>,
  { spec }: DeepReadonly<CSIDriver>,
): Promise<string | undefined> {
  const requests = spec.tokenRequests ?? [];
  if (requests.length === 0) return undefined;
  const tokens = requests.map(async (request) => [request.audience, await requestToken(context, services, request)]);
  return JSON.stringify(Object.fromEntries(await Promise.all(tokens)));
}
