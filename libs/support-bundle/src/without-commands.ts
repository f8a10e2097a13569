/** Where messages quote what runs in a container. Commands and their output may have any character, so most masks reach to the end. */
const rules: readonly (readonly [RegExp, string])[] = [
  // The output of a probe's command, or the body of a response. Failures that the node has worded itself stay.
  [
    /((?:Liveness|Readiness|Startup) probe (?:failed|warning|errored[a-z ]*): )(?!HTTP probe failed with statuscode: \d+$|command timed out: |(?:Get "http|dial tcp ).*$)[^]+/,
    '$1***',
  ],
  [
    /(command timed out: |hook of pod \S+ failed: |error executing command |exec: (?=")|executable file (?=`))[^]+/,
    '$1***',
  ],
  [/\bcommand '[^]*?(?:'( exited with \d+| timed out)[^]*|$)/, 'command ***$1'],
  // The URLs of probes, hooks and webhooks.
  [/\b((?:Get|Post) "\w+:\/\/[^/?"]*)(?:[^"\\]|\\.)*/g, '$1/***'],
  // The URL of an exec request.
  [/([?&]command=)[^&\s]*/g, '$1***'],
];

/** Masks the commands, URL paths and output of probes, hooks and exec in one message. Works without the pod, which may be gone. */
export function withoutCommands(message: string): string {
  return rules.reduce((rest, [pattern, mask]) => rest.replace(pattern, mask), message);
}

/** The same for each line of a log. In a line of JSON, each string is a message. */
export function logWithoutCommands(log: string): string {
  const clean = (_: string, value: unknown): unknown => (typeof value === 'string' ? withoutCommands(value) : value);
  const lines = log.split('\n').map((line) => {
    // The journal puts the time and the unit in front.
    const start = line.indexOf('{"');
    if (start === -1) return withoutCommands(line);
    const prefix = line.slice(0, start);
    if (withoutCommands(prefix) !== prefix) return withoutCommands(line);
    try {
      return prefix + JSON.stringify(JSON.parse(line.slice(start)), clean);
    } catch {
      // A crash has cut the line short.
      return withoutCommands(line.replaceAll('\\"', '"'));
    }
  });
  return lines.join('\n');
}
