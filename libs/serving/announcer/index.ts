/** Publishes the running replicas of a component as endpoints of a Service without selector. */
export { type AnnouncedReplica, announceReplica, type AnnouncerDependencies } from './src/announcer';
export { ensureObject } from './src/ensure-object';
export { publishService, sliceOf } from './src/publish-service';
