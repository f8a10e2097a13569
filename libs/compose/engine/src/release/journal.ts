import { type ReleaseStatus } from '#compose/releases';

const MAX_LINES = 400;
const MAX_LINE_LENGTH = 1000;

/** Null removes a field. */
export type StatusChange = { readonly [Key in keyof ReleaseStatus]?: ReleaseStatus[Key] | null };

/** The status of a release. The controller writes each change to the Release; a command that runs a release itself keeps it in memory. */
export class Journal {
  private current: ReleaseStatus;
  private lastWrite: Promise<void> = Promise.resolve();

  constructor(
    status: ReleaseStatus = {},
    private readonly write?: (change: StatusChange) => Promise<void>,
  ) {
    this.current = status;
  }

  get status(): ReleaseStatus {
    return this.current;
  }

  /** The line is written with the next change. A client follows the log by its length, so lines beyond the limit are dropped. */
  log(text: string, isWarning = false): void {
    const { log = [] } = this.current;
    if (log.length < MAX_LINES)
      this.current = {
        ...this.current,
        log: [...log, { text: text.slice(0, MAX_LINE_LENGTH), ...(isWarning && { isWarning }) }],
      };
  }

  /** Changes are written in the order of the calls. After a failed write, all later ones reject, so the stored status has no gaps. */
  save(change: StatusChange): Promise<void> {
    const merged = Object.entries({ ...this.current, ...change }).filter(([, value]) => value !== null);
    this.current = Object.fromEntries(merged);
    const { log } = this.current;
    this.lastWrite = this.lastWrite.then(() => this.write?.({ ...change, log }));
    return this.lastWrite;
  }
}
