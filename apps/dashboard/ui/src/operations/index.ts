export { BackupDialog } from './backup-dialog';
export { OperationDialog } from './operation-dialog';
export { RowTable } from './row-table';
export { VolumeDialog, type VolumeRequest } from './volume-dialog';
export { volumeMessages } from './volume-messages';
