/** The package `@nestor/microservices`, also `nestor/microservices`. See docs/develop/microservices.md. */
export type * from '#api/types';
export { type BusMessage, eventSubject, type ObjectEvent } from '#bus';
export { type Change } from '#client/subscriber';
export { ApiError, type KubernetesObject } from '#machinery';
export { EachChange } from './src/each-change';
export { type BusOptions, natsOptions } from './src/nats-options';
