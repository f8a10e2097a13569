// The only file that loads zod. The bundle contains just the functions that it imports (scripts/bundle.mjs).
import { isIPv4 } from 'node:net';
import {
  array,
  boolean,
  type core,
  enum as enumeration,
  looseObject,
  NEVER,
  nullable,
  number,
  optional,
  pipe,
  record,
  refine,
  string,
  transform,
  type ZodMiniType,
} from 'zod/mini';
import { errorMessage, isDns1123Subdomain } from '#machinery';
import { isSnapshotName } from '#volumes/replicated';

/** @param rule follows the field's name in the error: `must be …` */
function where<Value>(
  schema: ZodMiniType<Value>,
  isValid: (value: Value) => boolean,
  rule: string,
): ZodMiniType<Value> {
  return schema.check(refine(isValid, rule));
}

/** Passes what `schema` accepts to an existing parser. The caller sees the message that the parser throws, after `rule`. */
function parsedBy<Input, Output>(
  schema: ZodMiniType<Input>,
  parse: (input: Input) => Output,
  rule: string,
): ZodMiniType<Output> {
  const parseOrReport = (input: Input, { issues }: core.ParsePayload): Output => {
    try {
      return parse(input);
    } catch (error) {
      issues.push({ code: 'custom', input, message: `${rule}: ${errorMessage(error)}` });
      return NEVER;
    }
  };
  return pipe(schema, transform(parseOrReport));
}

function integer(min: number, max = Number.MAX_SAFE_INTEGER): ZodMiniType<number> {
  const isInRange = (value: number): boolean => Number.isInteger(value) && value >= min && value <= max;
  return where(number(), isInRange, `must be an integer from ${min} to ${max}`);
}

function oneOf<const Value extends string>(values: readonly Value[]): ZodMiniType<Value> {
  return enumeration(values, `must be one of ${values.join(', ')}`);
}

/** What the schemas of requests are built from. */
export const schemas = {
  array,
  boolean,
  integer,
  nullable,
  number,
  /** Keeps unknown fields, which a later version may send. */
  object: looseObject,
  oneOf,
  optional,
  parsedBy,
  record,
  string,
  where,
  /** The name of a node, a volume or another object. It is safe as a segment of a path. */
  name: where(string(), (text) => isDns1123Subdomain(text).length === 0, 'must be a lowercase RFC 1123 subdomain'),
  address: where(string(), isIPv4, 'must be an IPv4 address'),
  snapshotName: where(string(), (text) => isSnapshotName(text), 'must be the name of a snapshot'),
  base64: where(string(), (text) => /^[A-Za-z0-9+/]*={0,2}$/.test(text), 'must be in base64'),
};

export type Schemas = typeof schemas;
