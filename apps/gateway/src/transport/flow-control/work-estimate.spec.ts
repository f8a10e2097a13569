import { resolveRequestInfo } from '../../core/request/request-info';
import { estimateWork, type ResourceLoad } from './work-estimate';

const estimate = (method: string, url: string, load: Partial<ResourceLoad>, maximumSeats = 50): object => {
  const [path = '', text] = url.split('?');
  const query = new URLSearchParams(text);
  const all = { objects: 0, averageBytes: () => 1000, watchers: 0, ...load };
  const { seats, extraMs } = estimateWork(resolveRequestInfo(method, path, query), query, () => all, maximumSeats);
  return [seats, extraMs];
};
const pods = '/api/v1/namespaces/default/pods';

it.each<[string, Partial<ResourceLoad>, number]>([
  [pods, { objects: 0 }, 1],
  [pods, { objects: 450 }, 5],
  // The cache sends pieces of a megabyte.
  [pods, { objects: 10_000 }, 10],
  [`${pods}?limit=150`, { objects: 10_000 }, 2],
  [`${pods}?limit=2000&continue=x`, { objects: 10_000 }, 20],
  [`${pods}?limit=2000&continue=x&labelSelector=a`, { objects: 8000 }, 40],
  [`${pods}?limit=9000&continue=x`, { objects: 10_000 }, 50],
  [`${pods}?watch=true&resourceVersion=5`, { objects: 450 }, 1],
  [`${pods}?watch=true`, { objects: 450 }, 5],
  [`${pods}/a`, { objects: 450 }, 1],
])('%s with %j takes %d seats', (url, load, seats) => expect(estimate('GET', url, load)).toEqual([seats, 0]));

it('writes take seats by the number of watchers, also for a while after the response', () => {
  expect(estimate('POST', pods, { watchers: 9 })).toEqual([1, 0]);
  expect(estimate('POST', pods, { watchers: 25 })).toEqual([3, 5]);
  expect(estimate('PUT', `${pods}/a`, { watchers: 1000 })).toEqual([10, 50]);
});
