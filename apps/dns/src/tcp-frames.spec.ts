import { FrameReader } from './tcp-frames';

test('returns nothing while a message is incomplete', () => {
  const reader = new FrameReader();
  expect(reader.push(Buffer.from([0xff, 0xff, 1, 2, 3]))).toEqual([]);
  expect(reader.push(Buffer.from([4]))).toEqual([]);
});
