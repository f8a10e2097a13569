import { type Connection, type ConnectOptions } from '#client';
import { type Clock } from '#machinery';
import { type Logger } from '#telemetry';

export interface ElectionOptions {
  /** Unique to this replica. Default: the host name with a random suffix. */
  readonly identity?: string;
  /** Default 15 s. */
  readonly leaseDurationMs?: number;
  /** How long a leader works without a renewal. Default 10 s. */
  readonly renewDeadlineMs?: number;
  /** Default 2 s. */
  readonly retryPeriodMs?: number;
}

export interface StartOptions extends Pick<ConnectOptions, 'kubeconfig' | 'context'> {
  /** In place of a kubeconfig. The caller closes it. */
  readonly connection?: Connection;
  /** Of the Lease and the webhooks' Secret and Service. Default: the namespace of the pod or the context, or `default`. */
  readonly namespace?: string;
  /** Restricts caches and reconcilers to one namespace. Default: all. */
  readonly watchNamespace?: string;
  /** Default: none, so this replica reconciles at once. */
  readonly leaderElection?: boolean | ElectionOptions;
  /**
   * For tests and development: applies the CRDs, and registers the webhooks at 127.0.0.1 until `stop`. The API server must run on
   * this machine.
   */
  readonly install?: boolean;
  /** Serves the webhooks at this port for the Service in the manifests. Without it and `install`, they are not served. */
  readonly webhookPort?: number;
  /** Serves `/livez`, `/readyz` and `/metrics` at this port of all addresses; 0 is any free port. Default: not served. */
  readonly healthPort?: number;
  /** For retries, requeues, the Lease and conditions. Default: real time. */
  readonly clock?: Clock;
  /** 0 ≤ x < 1, for jitter and generated names. */
  readonly random?: () => number;
  /** Default: warnings and errors, as JSON on standard error. */
  readonly logger?: Logger;
}

export const startOptions = [
  ...['kubeconfig', 'context', 'connection', 'namespace', 'watchNamespace', 'leaderElection', 'install'],
  ...['webhookPort', 'healthPort', 'clock', 'random', 'logger'],
];
