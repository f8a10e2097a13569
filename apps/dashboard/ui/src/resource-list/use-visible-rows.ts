import { type RefObject, useCallback, useLayoutEffect, useState } from 'react';

interface VisibleRows {
  /** The first row to render, and the one after the last. */
  start: number;
  end: number;
  /** Scrolls as little as needed to show a row completely. */
  reveal: (index: number) => void;
}

/** Rows beyond the edges, so that scrolling shows no gaps. */
const margin = 8;
/** The range moves in steps, so that not every pixel renders the table again. */
const step = 4;

/**
 * Which rows of a long list are in sight. All rows have the same height, so this takes the same time for any number of them.
 * `headHeight` is the height of the part that stays on top.
 */
export function useVisibleRows(
  scroller: RefObject<HTMLElement | null>,
  { count, rowHeight, headHeight }: { count: number; rowHeight: number; headHeight: number },
): VisibleRows {
  const [range, setRange] = useState({ first: 0, last: 40 });

  useLayoutEffect(() => {
    const element = scroller.current;
    if (!element) return undefined;
    const update = () => {
      const first = Math.floor(element.scrollTop / rowHeight / step) * step;
      const last = Math.ceil((element.scrollTop + element.clientHeight) / rowHeight / step) * step;
      setRange((former) => (former.first === first && former.last === last ? former : { first, last }));
    };
    update();
    element.addEventListener('scroll', update, { passive: true });
    const observer = new ResizeObserver(update);
    observer.observe(element);
    return () => {
      element.removeEventListener('scroll', update);
      observer.disconnect();
    };
  }, [scroller, rowHeight]);

  const reveal = useCallback(
    (index: number) => {
      const element = scroller.current;
      if (!element) return;
      const top = index * rowHeight;
      const bottom = top + rowHeight + headHeight;
      if (top < element.scrollTop) element.scrollTop = top;
      else if (bottom > element.scrollTop + element.clientHeight) element.scrollTop = bottom - element.clientHeight;
    },
    [scroller, rowHeight, headHeight],
  );
  const end = Math.min(count, range.last + margin);
  return { start: Math.min(Math.max(0, range.first - margin), end), end, reveal };
}
