import type { Figures } from '../../../src/control-plane/model';

/** A dash if the figure is unknown. Small rates keep a decimal, so that a quiet service does not look silent. */
export function formatFigure(value: number | undefined): string {
  return value?.toLocaleString(undefined, { maximumFractionDigits: value < 10 ? 1 : 0 }) ?? '–';
}

/** Undefined if none of them is known. */
export function sumKnown(values: readonly (number | undefined)[]): number | undefined {
  const known = values.filter((value) => value !== undefined);
  return known.length === 0 ? undefined : known.reduce((sum, value) => sum + value);
}

export const countMessages = ({ sent, received }: Figures): number | undefined => sumKnown([sent, received]);
