import { limitsForHosts } from './schedule';

const limit = (hosts: string[]) => ({ directory: 'https://ca.test', hosts, until: '2026-01-01T00:00:00Z' });

it("passes on only the CA's limits that concern the hosts of the next namespace", () => {
  const issued = [limit(['a.test']), limit(['a.test', 'b.test'])];
  const status = { problem: 'b.test has no address', hold: limit(['a.test', 'b.test']), issued };
  expect(limitsForHosts(status, ['a.test'])).toEqual({ hold: limit(['a.test']), issued: [limit(['a.test'])] });
  expect(limitsForHosts(status, ['c.test'])).toEqual({ issued: [] });
  const forAll = { ...limit([]), hosts: undefined };
  expect(limitsForHosts({ hold: forAll }, ['c.test']).hold).toEqual(forAll);
});
