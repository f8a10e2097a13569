export { startLocalLogService } from './src/local-service';
export { parseSearch } from './src/log-selection';
export { followEntries, type LogEntry, type LogListener, type LogSearch, readStoredEntries } from './src/read-entries';
