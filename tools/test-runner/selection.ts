// Selects suites by the paths on the command line.
import { existsSync } from 'node:fs';
import { isAbsolute, join, relative, resolve } from 'node:path';
import { type Job, type Level, root } from './job';
import { readNeeds } from './needs';
import { listSuites } from './suites';
import { UsageError } from './usage-error';

/**
 * Turns a command-line argument into a pattern for the paths of suites, which are relative to the checkout. An absolute path, or one that
 * begins with `./` or `../`, matches that file or folder. Any other argument is a regular expression.
 * @throws UsageError
 */
export function parsePattern(argument: string): RegExp {
  // npm runs its scripts in the checkout, and has the user's directory in INIT_CWD.
  const file = resolve(process.env['INIT_CWD'] ?? '.', argument);
  if ((isAbsolute(argument) || /^\.\.?([\\/]|$)/.test(argument)) && existsSync(file)) {
    const path = relative(root, file).replaceAll('\\', '/');
    return new RegExp(path === '' ? '' : `^${path.replace(/[^\w/]/g, String.raw`\$&`)}(/|$)`);
  }
  return parseExpression(argument);
}

/** @throws UsageError */
export function parseExpression(argument: string): RegExp {
  try {
    return new RegExp(argument);
  } catch (error) {
    throw new UsageError(`${(error as Error).message}. Put a backslash before a special character.`);
  }
}

/** @throws UsageError for the first argument that selects none of the jobs, so that a typo does not pass for a success */
export function checkEachSelects(patterns: readonly string[], jobs: readonly Job[], level: Level): void {
  const planned = jobs.flatMap(({ name, work }) => ('paths' in work ? work.paths : name));
  for (const argument of patterns) {
    const pattern = parsePattern(argument);
    if (planned.some((path) => pattern.test(path))) continue;
    const other = [...listSuites('e2e'), ...listSuites('long')].find((path) => pattern.test(path));
    if (other === undefined) throw new UsageError(`No suite matches "${argument}".`);
    throw new UsageError(`"${argument}" matches ${other}, which only ${nameCommand(other, level)} runs.`);
  }
}

function nameCommand(suite: string, level: Level): string {
  if (readNeeds(join(root, suite)).has('only-bench')) return 'npm run bench';
  return level === 'quick' && suite.endsWith('.spec.ts') ? 'npm run test:all' : 'npm run test:long';
}
