import { type ApiregistrationServiceReference, type APIServiceCondition, type EndpointSlice, type Service } from '#api';
import { type DeepReadonly, goQuote } from '#machinery';

/** Whether an API can be used, as reported in the condition `Available`. */
export type Availability = Required<Pick<APIServiceCondition, 'status' | 'reason' | 'message'>>;

/**
 * Checks the Service that an APIService names, without connecting to it.
 * @param slices the EndpointSlices of the Service
 * @returns undefined if the server might answer
 */
export function checkService(
  reference: DeepReadonly<ApiregistrationServiceReference>,
  service: DeepReadonly<Service> | undefined,
  slices: readonly DeepReadonly<EndpointSlice>[],
): Availability | undefined {
  const { name = '', namespace = '', port = 443 } = reference;
  const problem = (reason: string, message: string): Availability => ({ status: 'False', reason, message });
  const where = `service/${name} in ${goQuote(namespace)}`;
  if (service === undefined) return problem('ServiceNotFound', `${where} is not present`);
  if ((service.spec?.type ?? 'ClusterIP') !== 'ClusterIP') return undefined;
  const servicePort = service.spec?.ports?.find((candidate) => candidate.port === port);
  if (servicePort === undefined) return problem('ServicePortError', `${where} is not listening on port ${port}`);
  if (slices.length === 0) return problem('EndpointsNotFound', `cannot find endpointslices for ${where}`);
  const portName = servicePort.name ?? '';
  if (slices.some((slice) => hasEndpoint(slice, portName))) return undefined;
  const message = `endpointslices for ${where} have no addresses with port name ${goQuote(portName)}`;
  return problem('MissingEndpoints', message);
}

function hasEndpoint({ endpoints, ports }: DeepReadonly<EndpointSlice>, portName: string): boolean {
  const isReady = endpoints?.some(({ conditions }) => conditions?.ready !== false) === true;
  return isReady && ports?.some(({ name = '', port }) => name === portName && port !== undefined) === true;
}
