/** gRPC services whose messages ts-proto has generated. See README.md. */
export { type GrpcService, grpcService } from './src/service';
