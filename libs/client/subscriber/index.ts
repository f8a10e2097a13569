/** A subscriber to the public bus: its credentials, the options of its NATS client, and one event for each change. */
export { type Change, ChangeStream } from './src/change-stream';
export { formatChange, formatChangeAsJson, formatSubjects } from './src/format-change';
export { findSubjects, listUnwantedSubjects } from './src/find-subjects';
export { saveCredentials } from './src/save-credentials';
export { Subscriber } from './src/subscriber';
export { type SubjectChange, watchBus } from './src/watch-bus';
