/** @needs nats */
import { lengthFactor, seed as runSeed } from '../../tools/run-settings';
import { endureRealTime } from './real-time';
import { endureSimulated } from './simulated';

const env = (name: string, otherwise: number): number => Number(process.env[name] ?? otherwise);

/** Set by `npm run endurance`. The check for memory leaks skips processes that live less than 24 minutes, so the default is well above that. */
const minutes = env('ENDURANCE_MINUTES', 30 + 5 * lengthFactor);
const seed = env('ENDURANCE_SEED', runSeed);
const say = (line: string): void =>
  void process.stderr.write(`endurance (seed ${seed}, ${process.uptime().toFixed(0)} s): ${line}\n`);

/** `real` or `simulated`. Default: both. */
const clock = process.env['ENDURANCE_CLOCK'];

if (clock !== 'real')
  describe('a cluster on a simulated clock', () => {
    it(
      'loses nothing, agrees everywhere, and does not grow',
      async () => {
        const pauseMs = env('ENDURANCE_PAUSE', 30_000);
        const killMs = env('ENDURANCE_KILL', 600) * 1_000;
        const { faults, trends } = await endureSimulated({ minutes, seed, pauseMs, killMs, say });
        expect({ faults, trends }).toEqual({ faults: [], trends: [] });
      },
      // Simulated time is faster than real time.
      minutes * 60_000 + 600_000,
    );
  });

if (clock !== 'simulated') {
  describe('a cluster of processes that are killed in turn', () => {
    it(
      'loses nothing, agrees everywhere, and does not grow',
      async () => {
        const { faults, trends, kills, requests } = await endureRealTime({
          durationMs: minutes * 60_000,
          seed,
          pauseMs: env('ENDURANCE_PAUSE', 3_000),
          killMs: env('ENDURANCE_KILL', 60) * 1_000,
          record: process.env['ENDURANCE_RECORD'] ?? '',
          say,
        });
        say(`${requests} requests, ${kills} kills`);
        expect({ faults, trends }).toEqual({ faults: [], trends: [] });
      },
      minutes * 60_000 + 1_200_000,
    );
  });
}
