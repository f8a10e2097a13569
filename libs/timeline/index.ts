/** Which service did what in a rollout, and when; see README.md. */
export { deriveTimeline } from './src/derive-timeline';
export { formatTimeline } from './src/format-timeline';
export { type Records } from './src/records';
export { readRecords } from './src/read-records';
