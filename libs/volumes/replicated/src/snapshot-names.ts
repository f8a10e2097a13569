/**
 * `g2-20260301T030005.123Z`.
 * @param time in milliseconds since the epoch
 */
export function snapshotName(generation: number, time: number): string {
  return `g${generation}-${new Date(time).toISOString().replace(/[-:]/g, '')}`;
}

/** Earlier than every snapshot. */
export const NO_SNAPSHOT = snapshotName(0, 0);

const NAME_FORMAT = /^g(\d+)-(\d{4})(\d\d)(\d\dT\d\d)(\d\d)(\d\d\.\d{3}Z)$/;

export function isSnapshotName(text: string): boolean {
  return NAME_FORMAT.test(text);
}

/** @throws if it is not a result of `snapshotName` */
export function parseSnapshot(name: string): { readonly generation: number; readonly time: number } {
  const match = NAME_FORMAT.exec(name);
  if (match === null) throw new Error(`${JSON.stringify(name)} is not the name of a snapshot`);
  const [, generation, year, month, dayAndHour, minute, second] = match;
  return { generation: Number(generation), time: Date.parse(`${year}-${month}-${dayAndHour}:${minute}:${second}`) };
}

/** Only times of the same generation are compared, because those come from the same clock. */
export function compareSnapshots(name: string, other: string): number {
  const [a, b] = [parseSnapshot(name), parseSnapshot(other)];
  return a.generation - b.generation || a.time - b.time;
}

export function isLaterSnapshot(name: string, other: string): boolean {
  return compareSnapshots(name, other) > 0;
}
