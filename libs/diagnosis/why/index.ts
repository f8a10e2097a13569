/** `nestor why`: asks a cluster about everything, some objects, a URL or a connection; see ../README.md. */
export { Inquiry, inquiryConnections, mergeRelevantProblems, type Report } from './src/inquiry';
export { objectNames, TargetResolver } from './src/targets';
