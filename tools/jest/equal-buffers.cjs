'use strict';
// jest compares buffers byte by byte with its general algorithm, which takes seconds for a megabyte.
const areEqual = (a, b) => (Buffer.isBuffer(a) && Buffer.isBuffer(b) ? a.equals(b) : undefined);

// Suites that share their modules also share `expect`.
if (expect.getState().comparesBuffers !== true) expect.addEqualityTesters([areEqual]);
expect.setState({ comparesBuffers: true });
