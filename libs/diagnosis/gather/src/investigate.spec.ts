import { type Snapshot } from '#diagnosis';
import { type Inspector, investigate } from './investigate';

it('bounds the inspections, keeps room for those that follow from results, and names the rest', async () => {
  const asked: string[] = [];
  const inspector: Inspector = (request) => {
    asked.push('pod' in request ? request.pod : '');
    return Promise.resolve({ sockets: [] });
  };
  const analyze = ({ inspect }: Snapshot) => {
    const ask = (pod: string) => inspect?.({ kind: 'sockets', namespace: 'shop', pod, container: 'main' });
    const [first] = Array.from({ length: 100 }, (_, index) => ask(`web-${index}`));
    return { followUp: first && ask('db') };
  };
  const result = await investigate(
    { raw: jest.fn() },
    { objects: [], listed: [], unread: [], now: 0 },
    analyze,
    inspector,
  );
  expect([asked.length, new Set(asked).size]).toEqual([25, 25]);
  expect(result).toMatchObject({
    followUp: { sockets: [] },
    checked: { sockets: 25 },
    unread: [{ message: expect.stringMatching(/^76 more/) }],
  });
});
