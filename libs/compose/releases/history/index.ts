/** The rules for the list of a project's releases. They import only types, so that the dashboard's page can use them too. */
export { findCurrent, isFinished, selectQueued } from '../src/history';
