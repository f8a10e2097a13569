/** Additional processes that serve the API on the port of a gateway. */
export { type FromWorker, type Question, storeChannel, type ToWorker } from './messages';
export { type Identities, ReceivedConfig } from './plain-config';
export { createWorkerPool } from './worker-pool';
