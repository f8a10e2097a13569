import { checkTypes, ExpressionError, formatType, mapOf, parseType, type SizedType, structOf, types } from '#cel';
import { field, type FieldError, type FieldPath } from '#machinery';

const MAXIMUM_BYTES = 10 * 1024;
const MAXIMUM_COST = 1_000_000;
const MAXIMUM_ATTRIBUTES = 32;
const DOMAIN_BYTES = 63;
const IDENTIFIER_BYTES = 32;
const VALUE_BYTES = 64;

/** The variable `device`: attributes and capacities by the domain of their names, then by the rest. */
const device = sizedStruct('kubernetes.DRADevice', {
  driver: text(DOMAIN_BYTES),
  allowMultipleAllocations: { type: types.bool, maximumSize: 1 },
  attributes: byDomain({ type: types.dyn, maximumSize: VALUE_BYTES }),
  capacity: byDomain({ type: parseType('kubernetes.Quantity'), maximumSize: VALUE_BYTES }),
});
const variables = new Map([['device', device.type]]);

export function validateDeviceExpression(source: string, path: FieldPath): FieldError[] {
  if (Buffer.byteLength(source) > MAXIMUM_BYTES) return [field.tooLong(path, MAXIMUM_BYTES)];
  try {
    const expression = checkTypes(source, { variables, hasBindings: true });
    const { kind } = expression.type;
    if (kind !== 'bool' && kind !== 'dyn') {
      const text = `must evaluate to bool or the unknown type, not ${formatType(expression.type)}`;
      return [field.invalid(path, source, text)];
    }
    const cost = expression.maximumCost(device);
    // Infinite if the estimate does not know the length of an attribute, which is short.
    return Number.isFinite(cost) && cost > MAXIMUM_COST
      ? [field.forbidden(path, 'too complex, exceeds cost limit')]
      : [];
  } catch (error) {
    if (error instanceof ExpressionError) return [field.invalid(path, source, `compilation failed: ${error.message}`)];
    throw error;
  }
}

function text(maximumSize: number): SizedType {
  return { type: types.string, maximumSize };
}

function byDomain(value: SizedType): SizedType {
  return sizedMap(text(DOMAIN_BYTES), sizedMap(text(IDENTIFIER_BYTES), value));
}

function sizedMap(keys: SizedType, items: SizedType): SizedType {
  return { type: mapOf(keys.type, items.type), maximumSize: MAXIMUM_ATTRIBUTES, keys, items };
}

function sizedStruct(name: string, own: Readonly<Record<string, SizedType>>): SizedType {
  const fields = new Map(Object.entries(own));
  const fieldTypes = new Map([...fields].map(([key, { type }]) => [key, type]));
  return { type: structOf(name, fieldTypes), maximumSize: 0, fields };
}
