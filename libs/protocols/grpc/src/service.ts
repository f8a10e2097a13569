import { type MethodDefinition } from '@grpc/grpc-js';

/** A message codec as ts-proto generates it. */
interface Codec {
  encode(message: never): { finish(): Uint8Array };
  decode(bytes: Uint8Array): unknown;
}

/** A service definition as ts-proto generates it. */
interface ServiceData {
  readonly fullName: string;
  readonly methods: {
    readonly [method: string]: {
      readonly name: string;
      readonly requestType: Codec;
      readonly requestStream: boolean;
      readonly responseType: Codec;
      readonly responseStream: boolean;
    };
  };
}

type MessageOf<C> = C extends { decode(bytes: Uint8Array): infer T } ? T : never;

/** A service definition as grpc-js expects it. */
export type GrpcService<D extends ServiceData> = {
  readonly [M in keyof D['methods']]: MethodDefinition<
    MessageOf<D['methods'][M]['requestType']>,
    MessageOf<D['methods'][M]['responseType']>
  >;
};

/** Converts a generated service definition for grpc-js, without loading grpc-js. */
export function grpcService<D extends ServiceData>(data: D): GrpcService<D> {
  const methods = Object.entries(data.methods).map(([key, method]) => [
    key,
    {
      path: `/${data.fullName}/${method.name}`,
      requestStream: method.requestStream,
      responseStream: method.responseStream,
      ...codec('request', method.requestType),
      ...codec('response', method.responseType),
    },
  ]);
  return Object.fromEntries(methods) as GrpcService<D>;
}

function codec(direction: 'request' | 'response', type: Codec): object {
  return {
    [`${direction}Serialize`]: (message: never): Buffer => {
      const bytes = type.encode(message).finish();
      return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    },
    [`${direction}Deserialize`]: (bytes: Uint8Array) => type.decode(bytes),
  };
}
