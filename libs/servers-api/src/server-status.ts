import { type ProcessName, type ServerAddress } from '#cluster';
import { type Problem } from '#diagnosis';

/** The response to `supervisor/status`. */
export interface ServerStatus extends ServerAddress {
  /** Of the running supervisor. */
  readonly version: string;
  /** The server's clock, and the start of its supervisor, in milliseconds since the epoch. */
  readonly time: number;
  readonly startedAt: number;
  readonly processes: readonly ProcessStatus[];
  /** The certificate that expires first. */
  readonly certificate: { readonly name: string; readonly expires: string };
  /** Older versions do not report it. */
  readonly storeQuotaBytes?: number;
  /** The folder with the logs of the processes. Versions before 0.4.0 do not report it. */
  readonly logs?: string;
  /** By module. */
  readonly sections: Readonly<Record<string, StatusSection>>;
  /** Those of the processes, the certificates and the sections. Empty if the server is healthy. */
  readonly problems: readonly string[];
}

export interface ProcessStatus {
  readonly name: ProcessName;
  /** Absent while the process is down. */
  readonly pid?: number;
  readonly restarts: number;
  /** Why it is not ready. */
  readonly problem?: string;
  /** With `problem`: it has neither been ready nor exited yet, and is within its time to start. */
  readonly isStarting?: boolean;
}

/** A module's part of `nestor status`. */
export interface StatusSection {
  /** For people. */
  readonly lines: readonly string[];
  /** Any problem makes `nestor status` fail. Versions before 0.4.0 report only the texts below. */
  readonly causes?: readonly Problem[];
  /** The summary of each problem, and the advice for the first. */
  readonly problems: readonly string[];
  readonly nextStep?: string;
  /** Set by the section about membership: the files of this server's store member are damaged or missing. */
  readonly isStoreDamaged?: boolean;
  /** The module has failed to report. Its only problem says why. */
  readonly isUnread?: true;
  /** For `--output json`. */
  readonly details?: unknown;
}
