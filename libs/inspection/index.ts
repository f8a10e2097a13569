export { inspect, type OpenStream } from './src/inspect';
