const assert = require('node:assert/strict');

/** Rejects if a timer, a socket or a server keeps this process alive. */
module.exports = async function expectNoHandles() {
  // Closed servers release their handles in one of the next iterations of the event loop.
  for (let turn = 0; turn < 10; turn++) await new Promise((resolve) => setImmediate(resolve));
  const left = process
    .getActiveResourcesInfo()
    .filter((name) => !/^(PipeWrap|TTYWrap|FSReqCallback|FSReqPromise|Immediate|CloseReq)$/.test(name));
  assert.deepEqual(left, []);
};
