/** Event loop utilization from which on a process counts as saturated. */
const busy = 0.9;
/** Below this rate, something other than API requests saturates the process, and a worker would not help. */
const requestsPerSecond = 300;
/** Consecutive periods. */
const samples = 3;

/** Decides when to start another process: after API requests have saturated this one for several periods. */
export class Demand {
  private inRow = 0;

  /**
   * @param utilization share of the last period in which the event loop was busy
   * @param rate requests per second in that period
   * @returns whether to start a process
   */
  sample(utilization: number, rate: number): boolean {
    this.inRow = utilization >= busy && rate >= requestsPerSecond ? this.inRow + 1 : 0;
    if (this.inRow < samples) return false;
    this.inRow = 0;
    return true;
  }
}
