/** Exec and port-forward. Apart from `#client`, so that operators need no WebSocket library. */
export { execInPod } from './src/exec';
export { portForwardStream } from './src/port-forward';
export { messageOfResponse, openWebSocket, podUrl } from './src/requests';
