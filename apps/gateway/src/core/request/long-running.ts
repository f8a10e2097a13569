import { uploadedImages } from '#images/pins';
import { serversApi } from '#servers-api';
import { type RequestInfo } from './request-info';

/** Streams, whose duration depends on the client. */
const subresources = new Set(['attach', 'exec', 'log', 'portforward', 'proxy']);

/** `BasicLongRunningRequestCheck`, with the verbs and subresources of kube-apiserver, the transfers of images, and the actions of servers. */
export function isLongRunning(info: Pick<RequestInfo, 'verb' | 'subresource'> & Partial<RequestInfo>): boolean {
  const { verb, subresource } = info;
  if (verb === 'create' && info.group === serversApi.group) return true;
  return verb === 'watch' || verb === 'proxy' || subresources.has(subresource) || isImageTransfer(info);
}

/** Whether the request is for one of the resources of uploads that are no objects. */
export function isImageTransfer({ group, resource = '' }: Partial<RequestInfo>): boolean {
  return group === uploadedImages.group && ['uploads', 'blobs', 'handovers'].includes(resource);
}
