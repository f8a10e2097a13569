import { spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { createRequire } from 'node:module';
import { parseArgs } from 'node:util';
import { mistakes } from './mistakes';
import type * as scenario from './scenario';
import { hookModules } from './world/modules';
import { simulateNodeApi } from './world/node-api';

const FAULT_SECONDS = 60;
/** Simulated processes end without cleaning up, so each run leaves about 100 MB behind. */
const SEEDS_PER_PROCESS = 10;

const HELP = `Usage: npm run simulate -- [options]

Runs the control plane on a simulated clock, network and disk, with faults that a seed chooses, and checks its invariants. The last line
of each seed is a digest of all writes. Exits with 1 at the first seed that fails.

    --seed N        the first seed (default: random)
    --seeds N       how many consecutive seeds to run (default 1)
    --minutes N     run consecutive seeds for so long instead
    --seconds N     simulated time with faults, for each seed (default ${FAULT_SECONDS})
    --keep-going    go on after a seed has failed
    --trace         print each fault, request, write and log entry
    --counts        print how often each fault and each notable event happened, and the CPU time
    --mistake NAME  plant a mistake: ${Object.keys(mistakes).join(', ')}`;

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

type Options = ReturnType<typeof readOptions>;

function readOptions(args: string[]) {
  const [text, flag] = [{ type: 'string' }, { type: 'boolean' }] as const;
  const options = {
    seed: text,
    seeds: text,
    minutes: text,
    seconds: text,
    mistake: text,
    'keep-going': flag,
    trace: flag,
    counts: flag,
    help: flag,
  };
  const { values } = parseArgs({ args, options });
  const readNumber = (name: 'seed' | 'seeds' | 'minutes' | 'seconds', least: number): number | undefined => {
    const value = values[name];
    if (value === undefined) return undefined;
    if (/^\d+$/.test(value) && Number(value) >= least && Number(value) < 2 ** 32) return Number(value);
    throw new Error(`--${name} must be a whole number from ${least} to ${2 ** 32 - 1}, not "${value}"`);
  };
  if (values.mistake !== undefined && !Object.hasOwn(mistakes, values.mistake))
    throw new Error(`there is no mistake "${values.mistake}"`);
  return {
    ...values,
    seed: readNumber('seed', 0) ?? randomInt(2 ** 31),
    seeds: readNumber('seeds', 1) ?? (values.minutes === undefined ? 1 : Infinity),
    minutes: readNumber('minutes', 1) ?? Infinity,
    seconds: readNumber('seconds', 1) ?? FAULT_SECONDS,
  };
}

/** Changes Node's globals and the product's modules for good, so it needs a process of its own. @returns the exit code */
export async function runCommand(args: string[]): Promise<number> {
  let options;
  try {
    options = readOptions(args);
  } catch (error) {
    process.stderr.write(`${(error as Error).message}; see npm run simulate -- --help\n`);
    return 2;
  }
  if (options.help) {
    print(HELP);
    return 0;
  }
  return options.seeds > SEEDS_PER_PROCESS ? runBatches(options, args) : runSeeds(options);
}

function runBatches(options: Options, args: string[]): number {
  const deadline = performance.now() + options.minutes * 60_000;
  const end = options.seed + options.seeds;
  let exitCode = 0;
  for (let seed = options.seed; seed < end && performance.now() < deadline; seed += SEEDS_PER_PROCESS) {
    const minutes = Math.min(60, Math.ceil((deadline - performance.now()) / 60_000));
    // The last value of a flag counts.
    const batch = [
      `--seed=${seed}`,
      `--seeds=${Math.min(SEEDS_PER_PROCESS, end - seed)}`,
      `--minutes=${Math.max(1, minutes)}`,
    ];
    const { status, signal } = spawnSync(process.execPath, [process.argv[1]!, ...args, ...batch], { stdio: 'inherit' });
    if (status === 0) continue;
    if (signal !== null) process.stderr.write(`the process with ${batch.join(' ')} ended with ${signal}\n`);
    exitCode = 1;
    if (!options['keep-going']) break;
  }
  return exitCode;
}

async function runSeeds(options: Options): Promise<number> {
  const { mistake, seconds } = options;
  const flags = `${seconds === FAULT_SECONDS ? '' : ` --seconds ${seconds}`}${mistake ? ` --mistake ${mistake}` : ''}`;
  simulateNodeApi();
  hookModules(mistake === undefined ? undefined : mistakes[mistake]);
  const { simulate } = createRequire(__filename)('./scenario') as typeof scenario;
  const deadline = performance.now() + options.minutes * 60_000;
  let exitCode = 0;
  let usedCpu: NodeJS.CpuUsage | undefined;
  for (let seed = options.seed; seed < options.seed + options.seeds && performance.now() < deadline; seed++) {
    const { violation, digest, writes, simulatedMs, counts } = await simulate(
      seed,
      seconds * 1000,
      options.trace ? print : undefined,
    );
    if (options.counts) for (const name of [...counts.keys()].sort()) print(`${name}: ${counts.get(name)}`);
    const { user, system } = process.cpuUsage(usedCpu);
    usedCpu = process.cpuUsage();
    if (options.counts) print(`CPU seconds: ${Math.round((user + system) / 1e6)}`);
    if (violation === undefined) {
      print(`seed ${seed} passed: ${writes} writes in ${Math.round(simulatedMs / 1000)} simulated seconds`);
    } else {
      exitCode = 1;
      print(
        `seed ${seed} violates ${violation.invariant} at ${(violation.atMs / 1000).toFixed(4)} s: ${violation.message}`,
      );
      print(`repeat it: npm run simulate -- --seed ${seed}${flags} --trace`);
    }
    print(`digest ${digest}`);
    if (exitCode !== 0 && !options['keep-going']) break;
  }
  return exitCode;
}
