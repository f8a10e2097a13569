'use strict';
// The test runner preloads this file in the Node processes of a test run. Most of them end within seconds, so V8's optimizing
// compiler costs more processor time than it saves. With a higher budget it compiles only code that is really hot.
const { setFlagsFromString } = require('node:v8');
const vm = require('node:vm');

const defaultBudget = '--interrupt-budget=67584';
const higherBudget = '--interrupt-budget=1000000';

/** V8 rejects the bundle's code cache while a flag differs from the build's. */
class Script extends vm.Script {
  constructor(source, options) {
    const isCached = options?.cachedData !== undefined;
    if (isCached) setFlagsFromString(defaultBudget);
    super(source, options);
    if (isCached) setFlagsFromString(higherBudget);
  }
}

// Later versions of V8 do not have the flag.
if (process.versions.node.startsWith('20.')) {
  vm.Script = Script;
  // Not at once: Node's own modules have a code cache, too.
  setImmediate(() => setFlagsFromString(higherBudget)).unref();
}
