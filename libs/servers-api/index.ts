/** The API through which servers report and act. See README.md. */
export type * from './src/messages';
