function noSchemas(): never {
  throw new Error('this server has no routes with schemas');
}

/** Fastify's option of this name, in place of its two schema compilers, which are slow to load and not needed. */
export const schemaController = { compilersFactory: { buildValidator: noSchemas, buildSerializer: noSchemas } };
