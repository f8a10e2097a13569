/** The type of a timeline, and its English texts. This part imports nothing, so that the dashboard's page can use it too. */
export { english } from './src/english';
export { formatMoment, formatSpan } from './src/format-times';
export { describeNotes, describeStep, podColumns, summarize } from './src/sentences';
export type * from './src/timeline';
