import { type ProcessName } from './server-ports';

/** A single server starts these in one process. See docs/internals/adr/0063-small-server.md. */
export const sharingProcesses: readonly ProcessName[] = ['store', 'gateway', 'controllers'];
/** The argument of `nestor run` for that process. It starts and stops components when its supervisor says so. */
export const sharedProcessName = 'control-plane';

export type SharedProcessRequest =
  | { readonly start: string; readonly env: NodeJS.ProcessEnv }
  | { readonly stop: string };

/** Reports a clean stop. Any failure ends the whole process instead. */
export interface SharedProcessReport {
  readonly stopped: string;
}
