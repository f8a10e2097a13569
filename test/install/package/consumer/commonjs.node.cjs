const { after, before, test } = require('node:test');
const { Cluster } = require('nestor/testing');
const expectNoHandles = require('./expect-no-handles.cjs');

let cluster;
before(async () => {
  cluster = await Cluster.start({ timeoutMs: 240_000 });
});

test('a node is ready', () => cluster.waitFor('node/node-1', 'Ready'));

after(async () => {
  await cluster.stop();
  await expectNoHandles();
});
