/** How a process replaces an earlier one that still serves. See docs/internals/adr/0060-lasting-processes.md. */
export interface Succession {
  /** Whether the process that this one replaces still runs. */
  readonly hasPredecessor: () => boolean;
  /** Whether this process stops for a successor, which goes on using what this one has published. */
  readonly isReplaced: () => boolean;
  /** Calls `listen`. While that fails with EADDRINUSE and the predecessor runs, tells the predecessor to stop, and tries again. */
  readonly takePort: <T>(listen: () => Promise<T>) => Promise<T>;
}

/** For a process that neither replaces another one nor is replaced. */
export const noSuccession: Succession = {
  hasPredecessor: () => false,
  isReplaced: () => false,
  takePort: (listen) => listen(),
};
