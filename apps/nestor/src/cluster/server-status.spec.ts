import { scaleTimeout } from '#machinery';
import { findRemoteServers } from '../options/remote-servers';
import { printClusterStatus } from './server-status';

jest.mock('../options/remote-servers');
jest.mock('../options/reader');
jest.mock('#terminal', () => ({ ...jest.requireActual<object>('#terminal'), printJson: jest.fn() }));

afterEach(() => {
  jest.useRealTimers();
  jest.restoreAllMocks();
});

it('says on standard error that it still waits, only if the response is late', async () => {
  jest.useFakeTimers();
  const write = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
  const response = Promise.withResolvers<object>();
  jest.mocked(findRemoteServers).mockResolvedValue({ list: () => response.promise } as never);
  const printed = printClusterStatus({ dataDir: 'unused', context: 'prod', output: 'json' });
  await jest.advanceTimersByTimeAsync(scaleTimeout(4_000));
  expect(write).not.toHaveBeenCalled();
  await jest.advanceTimersByTimeAsync(scaleTimeout(2_000));
  expect(write).toHaveBeenCalledWith(expect.stringContaining("Still waiting for the cluster's status"));
  response.resolve({ status: { healthy: true, problems: [] } });
  await printed;
  expect(jest.getTimerCount()).toBe(0);
});
