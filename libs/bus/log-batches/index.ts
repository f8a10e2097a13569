export {
  type LogAnswer,
  type LogBatch,
  type LogRequest,
  type LogSource,
  logQueue,
  logReadySubject,
  logSubject,
  maximumBatchBytes,
} from './src/log-batch';
