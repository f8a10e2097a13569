'use strict';
const vm = require('node:vm');
const { TestEnvironment } = require('jest-environment-node');

/**
 * V8's code cache by file name. Without it, jest compiles each module again for every suite, which takes a fifth of the time
 * of the unit tests.
 */
const compiled = new Map();
const { compileFunction } = vm;
vm.compileFunction = (code, parameters, options) => {
  // Tests may compile code of their own.
  if (options?.filename === undefined) return compileFunction(code, parameters, options);
  const known = compiled.get(options.filename);
  if (known?.code === code) return compileFunction(code, parameters, { ...options, cachedData: known.cachedData });
  const result = compileFunction(code, parameters, { ...options, produceCachedData: true });
  compiled.set(options.filename, { code, cachedData: result.cachedData });
  return result;
};

/**
 * In a `vm` context each read of a global goes through an interceptor, which V8 cannot optimize. Constants of the same names
 * avoid that. Tests cannot replace these globals, only their members.
 */
const CONSTANT_GLOBALS = `Array, ArrayBuffer, BigInt, Boolean, Buffer, DataView, Error, JSON, Map, Math, Number, Object, Promise,
  RegExp, Set, String, Symbol, Uint8Array, WeakMap, WeakSet`;

module.exports = class extends TestEnvironment {
  async setup() {
    await super.setup();
    vm.runInContext(`const { ${CONSTANT_GLOBALS} } = globalThis;`, this.getVmContext());
  }
};
