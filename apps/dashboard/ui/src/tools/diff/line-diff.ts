import { diffArrays } from 'diff';

export interface DiffLine {
  type: 'same' | 'removed' | 'added';
  text: string;
  /** Counted from 1, in the text before and after. */
  before?: number;
  after?: number;
}

/** Beyond so many differing lines a shortest diff takes too long: the whole text counts as replaced. */
const maxEditLength = 2_000;

/** A shortest line-by-line diff. */
export function diffLines(before: string, after: string): DiffLine[] {
  const [oldLines, newLines] = [before.split('\n'), after.split('\n')];
  const changes = diffArrays(oldLines, newLines, { maxEditLength }) ?? [
    { value: oldLines, removed: true, added: false },
    { value: newLines, removed: false, added: true },
  ];
  let oldNumber = 0;
  let newNumber = 0;
  return changes.flatMap(({ value, removed, added }) =>
    value.map((text): DiffLine => {
      if (!added) oldNumber += 1;
      if (!removed) newNumber += 1;
      if (removed) return { type: 'removed', text, before: oldNumber };
      if (added) return { type: 'added', text, after: newNumber };
      return { type: 'same', text, before: oldNumber, after: newNumber };
    }),
  );
}

export type DiffPart = { type: 'lines'; lines: DiffLine[] } | { type: 'gap'; count: number };

/** Leaves out what is far from any change. */
export function withContext(lines: readonly DiffLine[], context = 3): DiffPart[] {
  const isNear = new Array<boolean>(lines.length).fill(false);
  lines.forEach(({ type }, index) => {
    if (type !== 'same') isNear.fill(true, Math.max(0, index - context), index + context + 1);
  });
  const parts: DiffPart[] = [];
  lines.forEach((line, index) => {
    const last = parts.at(-1);
    if (isNear[index]) {
      if (last?.type === 'lines') last.lines.push(line);
      else parts.push({ type: 'lines', lines: [line] });
    } else if (last?.type === 'gap') last.count += 1;
    else parts.push({ type: 'gap', count: 1 });
  });
  return parts;
}
