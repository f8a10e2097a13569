/** gRPC services whose messages ts-proto has generated. See README.md. */
export { grpcService } from './src/service';
