import { type ContainerConfig } from '../container-runtime';
import { type Behaviour, readFakeAnnotations } from './annotations';

const idle: Behaviour = {
  startDelayMs: 0,
  exitCode: 0,
  isOutOfMemory: false,
  output: [],
  terminationDelayMs: 0,
  cpuMilli: 1,
  memoryBytes: 8 * 1024 * 1024,
};

/**
 * The behaviour of a container: the behaviour of its command, as far as the simulation knows it, overridden by the pod's annotations. An
 * init container whose command is unknown completes at once, since it would block its pod otherwise. With an invalid annotation the
 * container fails to start.
 */
export function behaviourOf(
  annotations: Readonly<Record<string, string>>,
  {
    name: container,
    command = [],
    args = [],
    isInit = false,
  }: Pick<ContainerConfig, 'name' | 'command' | 'args' | 'isInit'>,
): Behaviour {
  const words = [...command, ...args];
  let behaviour: Behaviour = {
    ...idle,
    ...(isInit ? { exitAfterMs: 0 } : {}),
    ...(words.length === 0 ? {} : simulateCommand(words)),
  };
  const { settings, problems } = readFakeAnnotations(annotations);
  if (problems.length > 0) return { ...idle, startError: problems.join('; ') };
  for (const { container: only, effect } of settings) {
    if (only === undefined || only === container) behaviour = { ...behaviour, ...effect };
  }
  // With an exit code but no time, the container ends at once.
  if (behaviour.exitAfterMs === undefined && (behaviour.exitCode !== 0 || behaviour.isOutOfMemory)) {
    behaviour = { ...behaviour, exitAfterMs: 0 };
  }
  return behaviour.isOutOfMemory ? { ...behaviour, exitCode: 137 } : behaviour;
}

/** The output and end of a simulated command. `exitAfterMs` is `Infinity` if it never ends, and absent if that is unknown. */
export interface CommandResult {
  readonly output: readonly string[];
  readonly exitCode: number;
  readonly exitAfterMs?: number;
}

type Command = (args: readonly string[]) => Partial<CommandResult>;

const sleepUnitsMs: Readonly<Record<string, number>> = { m: 60_000, h: 3_600_000, d: 86_400_000 };

/** The commands that the simulation knows. All others run for ever. */
const commands: Readonly<Record<string, Command>> = {
  true: () => ({ exitAfterMs: 0 }),
  false: () => ({ exitCode: 1, exitAfterMs: 0 }),
  echo: (args) => ({ output: [args.join(' ')], exitAfterMs: 0 }),
  cat: () => ({ exitAfterMs: 0 }),
  exit: ([code = '0']) => (code.includes('$') ? {} : { exitCode: Number.parseInt(code, 10) || 0, exitAfterMs: 0 }),
  sleep: ([time = '0']) => {
    const ms = time.startsWith('inf') ? Infinity : Number.parseFloat(time) * (sleepUnitsMs[time.slice(-1)] ?? 1000);
    return Number.isNaN(ms) ? {} : { exitAfterMs: ms };
  },
  exec: (args) => simulateCommand(args),
};

/**
 * Simulates a command. Scripts of `sh -c` are split at `;`, `&&` and newlines; unknown commands in them have no effect, and
 * redirected output is dropped. Conditions are not evaluated, so after the first one only a final `exit 0` ends the script.
 */
export function simulateCommand(words: readonly string[]): CommandResult {
  const [program = '', ...args] = words;
  const name = program.slice(program.lastIndexOf('/') + 1);
  if (name === 'sh' || name === 'bash') {
    // Options may precede it, or be in the same word: `bash -eo pipefail -c`, `sh -ec`.
    const option = args[0]?.startsWith('-') === true ? args.findIndex((word) => /^-[a-z]*c$/.test(word)) : -1;
    if (option >= 0) return simulateScript(args[option + 1] ?? '');
  }
  return { output: [], exitCode: 0, ...commands[name]?.(args) };
}

/** The statements after one of these may not run: a condition, a loop, a function, a subshell, a here-document or a trap. */
const opensBlock = /^(if|case|for|while|until|trap)\b|(^|[\s)])[{(](\s|$)|^\(|<<|(\|\||\\)$/;

function simulateScript(script: string): CommandResult {
  const output: string[] = [];
  const statements = script.split(/[;\n]|(?=&&)/);
  const last = statements.findLastIndex((text) => text.trim() !== '');
  let elapsed = 0;
  let isKnown = true;
  let hasBranched = false;
  for (const [index, text] of statements.entries()) {
    const statement = text.replace(/^&&/, '').trim();
    const syntax = statement.replaceAll(/"[^"]*"|'[^']*'|(^|\s)#.*/g, '');
    // An open quote begins a text of several statements, such as the script of another shell.
    hasBranched ||= opensBlock.test(syntax) || /["']/.test(syntax) || (text.startsWith('&&') && !isKnown);
    const words = statement.split(/\s+/).map(unquote);
    const [name = ''] = words;
    if (!Object.hasOwn(commands, name) || /\||\s&(\s|$)/.test(syntax)) {
      isKnown = false;
      continue;
    }
    const result = simulateCommand(words);
    if (!words.includes('>') && !words.includes('>>')) output.push(...result.output);
    if (result.exitAfterMs === undefined) return { output, exitCode: 0 };
    elapsed += result.exitAfterMs;
    const isReached = !hasBranched || (result.exitCode === 0 && index === last);
    if (isReached && (name === 'exit' || name === 'exec' || result.exitCode !== 0)) {
      return { output, exitCode: result.exitCode, exitAfterMs: elapsed };
    }
  }
  return isKnown && !hasBranched ? { output, exitCode: 0, exitAfterMs: elapsed } : { output, exitCode: 0 };
}

function unquote(word: string): string {
  return /^(["']).*\1$/.test(word) ? word.slice(1, -1) : word;
}
