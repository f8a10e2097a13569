import { KubeClient } from '@nestor/operator';
import { Reconciler } from 'nestor/operator';
import { SiteReconciler } from './dist/src/site-reconciler.js';
import { siteTests } from './dist/test/site-tests.js';

test('import and require give the same classes', () => {
  expect(Reflect.getMetadata('design:paramtypes', SiteReconciler)).toEqual([KubeClient]);
  expect(Reconciler).toBeDefined();
});

siteTests({ test, before: beforeAll, beforeEach, after: afterAll });
