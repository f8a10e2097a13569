/** HTTP and streaming protocols that the gateway and the node agent share. */
export { channel } from './src/channel';
export { rejectMalformedRequest, rememberDeletion } from './src/malformed-request';
export { bufferPausedConnections } from './src/paused-connections';
export { schemaController } from './src/schema-controller';
export { framesSent, spdyServer } from './src/spdy-server';
export { type SpdyConnection, type SpdyStream } from 'spdy-transport';
