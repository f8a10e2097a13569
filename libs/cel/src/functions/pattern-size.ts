const token = /\\[pPx]\{[^}]{0,64}\}|\\[^]|\{(\d+)(?:,(\d*))?\}|[^]/gy;

/** Estimates how many instructions a regular expression compiles to, which grows with counted repetitions. */
export function patternSize(pattern: string): number {
  const outer: number[] = [];
  let size = 0;
  let last = 0;
  let isInClass = false;
  for (const [text, minimum, maximum] of pattern.matchAll(token)) {
    // A Unicode class has hundreds of ranges.
    const weight = /^\\p/i.test(text) ? 10 : 1;
    if (isInClass) {
      isInClass = text !== ']';
      size += weight;
    } else if (minimum !== undefined) {
      const repeated = last * Math.max(1, Number(minimum), Number(maximum ?? 0));
      size += repeated - last;
      last = repeated;
    } else if (text === '(') {
      outer.push(size);
      size = last = 0;
    } else if (text === ')') {
      last = size + 1;
      size = last + (outer.pop() ?? 0);
    } else {
      isInClass = text === '[';
      last = 1;
      size += weight;
    }
  }
  return outer.reduce((sum, part) => sum + part + 1, size);
}
