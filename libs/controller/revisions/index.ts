/** Revisions of pod templates: their hash, and their history as ControllerRevisions. See README.md. */
export { contentHash } from './src/content-hash';
export { type RevisionView, templateOf } from './src/controller-revision';
export { RevisionHistory } from './src/revision-history';
export { watchRevisions } from './src/watch-revisions';
