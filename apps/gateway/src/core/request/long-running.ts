import { type RequestInfo } from './request-info';

/** Streams, whose duration depends on the client. */
const subresources = new Set(['attach', 'exec', 'log', 'portforward', 'proxy']);

/** `BasicLongRunningRequestCheck`, with the verbs and subresources of kube-apiserver. */
export function isLongRunning({ verb, subresource }: Pick<RequestInfo, 'verb' | 'subresource'>): boolean {
  return verb === 'watch' || verb === 'proxy' || subresources.has(subresource);
}
