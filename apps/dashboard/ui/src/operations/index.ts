export { OperationDialog } from './operation-dialog';
export { RowTable } from './row-table';
export { ServerNotices } from './server-notices';
