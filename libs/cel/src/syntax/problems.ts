/** An error at a position of an expression. */
export interface Problem {
  /** In UTF-16 units. */
  readonly at: number;
  readonly message: string;
}

/** Problems of an expression that cannot be compiled. */
export class CompilationError extends Error {
  override readonly name = 'CompilationError';

  constructor(source: string, problems: readonly Problem[]) {
    super(formatProblems(source, problems));
  }
}

/** Upstream's limits. */
const maximumLine = 16_384;
const maximumProblems = 100;

/** Upstream's text: each problem with its line, and a mark below the position. */
function formatProblems(source: string, problems: readonly Problem[]): string {
  const omitted = problems.length - maximumProblems;
  return problems
    .slice(0, maximumProblems)
    .sort((a, b) => a.at - b.at)
    .map(({ at, message }) => {
      const before = source.slice(0, at).split('\n');
      const line = source.split('\n')[before.length - 1] ?? '';
      const column = [...(before.at(-1) ?? '')];
      const head = `ERROR: <input>:${before.length}:${column.length + 1}: ${message}`;
      if (line.length > maximumLine) return head;
      // Full-width marks below characters that take more than one byte.
      const dots = column.map((character) => (Buffer.byteLength(character) > 1 ? '．' : '.')).join('');
      const next = String.fromCodePoint(line.codePointAt((before.at(-1) ?? '').length) ?? 0);
      const mark = Buffer.byteLength(next) > 1 ? '＾' : '^';
      return `${head}\n | ${line.replaceAll('\t', ' ')}\n | ${dots}${mark}`;
    })
    .concat(omitted > 0 ? [`${omitted} more errors were truncated`] : [])
    .join('\n');
}
