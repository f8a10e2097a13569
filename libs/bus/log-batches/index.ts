export {
  type LogAnswer,
  type LogBatch,
  type LogRequest,
  type LogSource,
  componentLogSubject,
  logQueue,
  logReadySubject,
  logSubject,
  maximumBatchBytes,
} from './src/log-batch';
