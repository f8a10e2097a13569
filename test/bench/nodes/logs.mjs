import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The message of a warning or an error, in the log format of a component, etcd or NATS. */
function parseWarning(line) {
  if (/"level":("(warn|error|fatal)"|[456]0)/.test(line)) return /"msg":"((?:[^"\\]|\\.)*)"/.exec(line)?.[1];
  return /\[(?:WRN|ERR|FTL)\] (.*)/.exec(line)?.[1].replaceAll(/\d+/g, 'N');
}

/** Prints how often the processes have logged each warning and error. */
export function printWarnings({ directory, children }) {
  const warnings = [...children.keys()].flatMap((name) => {
    const lines = readFileSync(join(directory, `${name}.log`), 'utf8').split('\n');
    return lines
      .flatMap((line) => parseWarning(line) ?? [])
      .map((text) => ({ text, source: name.replace(/-\d+$/, '') }));
  });
  process.stdout.write(`${warnings.length} warnings and errors in the logs\n`);
  for (const text of new Set(warnings.map((warning) => warning.text))) {
    const group = warnings.filter((warning) => warning.text === text);
    const sources = new Set(group.map(({ source }) => source));
    process.stdout.write(`  ${group.length} × ${text} (${[...sources].join(', ')})\n`);
  }
}

export function copyLogs({ directory, children }, target) {
  for (const name of children.keys()) cpSync(join(directory, `${name}.log`), join(target, `${name}.log`));
}

/** The name of the process that acquired a Lease last. The Lease itself has only a random identity. */
export function findLastLeader({ directory }, candidates, lease) {
  const terms = candidates.flatMap(({ name }) =>
    readFileSync(join(directory, `${name}.log`), 'utf8')
      .split('\n')
      .filter((line) => line.includes('"became leader"') && line.includes(`"${lease}"`))
      .map((line) => ({ name, time: new Date(JSON.parse(line).time) })),
  );
  return terms.sort((a, b) => b.time - a.time)[0].name;
}
