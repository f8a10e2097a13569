/** Describes a field of a message, for generic code such as the JSON conversion. */
export interface Field {
  /** The name in the `.proto` file. */
  readonly name: string;
  /** The property name in TypeScript, which JSON input may use as well. */
  readonly key: string;
  readonly type: 'bytes' | 'string' | 'bool' | 'int64' | 'uint64' | 'uint32' | 'enum' | 'message';
  readonly isRepeated: boolean;
  /** Full name of the message type, for `message` fields. */
  readonly message?: string;
  /** Values by name, for `enum` fields. */
  readonly values?: Readonly<Record<string, number>>;
  /** The property that holds the `oneof` group of this field. */
  readonly oneof?: string;
}

/** Full names of a method's message types. @public for the generated code */
export interface MethodTypes {
  readonly request: string;
  readonly response: string;
}
