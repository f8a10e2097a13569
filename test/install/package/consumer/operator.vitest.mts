import { afterAll, beforeAll, beforeEach, test } from 'vitest';
import { siteTests } from './test/site-tests';

siteTests({ test, before: beforeAll, beforeEach, after: afterAll });
