import { type UsageReport } from '#bus/usage';
import { TrafficRates, trafficKey } from './traffic-rates';

const second = 1000;
const counts = (receivedBytes: number, sentBytes: number) => ({ receivedBytes, sentBytes });

function report(time: number, bytes: number, podUid = 'u1'): UsageReport {
  const pods = [{ namespace: 'shop', pod: 'web', podUid, ...counts(bytes * 2, bytes) }];
  const machine = { time, startTime: 0, cpuNanoseconds: 0, workingSetBytes: 0 };
  return { node: 'n1', machine, containers: [], traffic: { time, machine: counts(bytes, 0), pods } };
}

describe('TrafficRates', () => {
  const node = trafficKey('Node', '', 'n1');
  const pod = trafficKey('Pod', 'shop', 'web');

  it('divides the new bytes by the time between two reports', () => {
    const rates = new TrafficRates();
    rates.add(report(0, 0), 0);
    expect(rates.current(0).size).toBe(0);
    rates.add(report(60 * second, 6000), 60 * second);
    expect(Object.fromEntries(rates.current(60 * second))).toEqual({
      [node]: { received: 100, sent: 0 },
      [pod]: { received: 200, sent: 100 },
    });
  });

  it('has no rate for a pod that was replaced, after a restart of the machine, and for silent nodes', () => {
    const rates = new TrafficRates();
    rates.add(report(0, 6000), 0);
    rates.add(report(60 * second, 12_000, 'u2'), 60 * second);
    expect([...rates.current(60 * second).keys()]).toEqual([node]);
    expect(rates.current(300 * second).size).toBe(0);
    rates.add(report(400 * second, 6000), 400 * second);
    rates.add(report(460 * second, 0), 460 * second);
    expect(rates.current(460 * second).size).toBe(0);
  });
});
