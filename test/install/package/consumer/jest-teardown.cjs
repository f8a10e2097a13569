const { setTimeout } = require('node:timers/promises');
const expectNoHandles = require('./expect-no-handles.cjs');

module.exports = async () => {
  // jest's reporters have timers of 100 ms, which fire before this one.
  await setTimeout(101);
  await expectNoHandles();
};
