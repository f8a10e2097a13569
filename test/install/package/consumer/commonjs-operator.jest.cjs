const { manifestsOf, startOperator } = require('@nestor/operator');
const { Cluster, matchers } = require('@nestor/testing');
const { SiteOperator } = require('./dist/src/operator.js');
const { Site } = require('./dist/src/site.js');
const { siteTests } = require('./dist/test/site-tests.js');

expect.extend(matchers);

siteTests({ test, before: beforeAll, beforeEach, after: afterAll });

test("explores an operator in jest's context", async () => {
  const cluster = await Cluster.start({ timeoutMs: 240_000 });
  try {
    await cluster.apply(manifestsOf(SiteOperator).filter(({ kind }) => kind === 'CustomResourceDefinition'));
    const exploration = await cluster.explore({
      start: (options) => startOperator(SiteOperator, options),
      steps: { create: () => cluster.apply('site.yaml') },
      check: async () => expect(await cluster.resource(Site).get('hello')).toHaveCondition('Ready'),
      replay: 'create: crash after patch services default/hello #1',
    });
    expect(exploration).toStrictEqual({ runs: 1, unreached: [] });
  } finally {
    await cluster.stop();
  }
});
