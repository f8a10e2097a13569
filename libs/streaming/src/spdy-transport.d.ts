/** Types for the part of spdy-transport that is used, since the package has none. */
declare module 'spdy-transport' {
  import { type Duplex } from 'node:stream';

  export interface SpdyStream extends Duplex {
    readonly headers: Readonly<Record<string, string>>;
    respond(status: number, headers: Readonly<Record<string, string>>): void;
  }

  export interface SpdyConnection {
    start(version: number): void;
    on(event: 'stream', listener: (stream: SpdyStream) => void): void;
    on(event: 'error' | 'close', listener: (error?: Error) => void): void;
    request(options: object, done: (error: Error | null, stream: Duplex) => void): void;
    end(): void;
    /** Not part of the public API. */
    readonly _spdyState: {
      readonly parser: {
        readonly buffer: ChunkList;
        /** After a frame's head: the length of its body, and whether it is a data frame. */
        readonly waiting: number;
        readonly partial: boolean;
        onFrameHead: (head: ChunkList, done: (error: Error | null) => void) => void;
        parseKVs: (body: unknown, done: ParsedHeaders) => void;
      };
      /** `count` is the number of queued chunks. `tick` makes queued frames readable, `tickSync` only the control frames among them. */
      readonly framer: {
        readonly count: number;
        readonly readableLength: number;
        readonly compress: { readonly locked: boolean };
        tick: () => boolean;
        tickSync: () => boolean;
      };
      /** The initial window of new streams. */
      readonly streamWindow: SpdyWindow;
      /** The window of the connection. */
      readonly window: SpdyWindow;
    };
  }

  /** Received bytes, in the chunks in which they arrived. */
  export interface ChunkList {
    take(length: number): Buffer;
    copy(target: Buffer, targetStart: number, sourceStart: 0, length: number): void;
    skip(length: number): void;
  }

  interface SpdyWindow {
    readonly send: { current: number; max: number; limit: number };
  }

  type ParsedHeaders = (error: Error | null, headers?: Readonly<Record<string, string>>) => void;

  export const connection: {
    create(socket: Duplex, options: { readonly protocol: 'spdy'; readonly isServer: boolean }): SpdyConnection;
  };
}
