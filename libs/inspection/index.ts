export { inspect, type OpenStream } from './src/inspect';
export { inspectorFor } from './src/inspector';
