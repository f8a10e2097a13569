import { type RenewedKeyPair } from '#pki';
import { type BaseDependencies, type HealthCheck, type Registry, type RunningComponent } from '#telemetry';
import { type processSettings } from './common-settings';
import { type DebugPage } from './health-server';
import { type Settings, type SettingsTable } from './settings';
import { type Succession } from './succession';

/** What every process gives to the components that it starts. */
export interface ComponentContext extends BaseDependencies {
  /** Aborts when the process is to stop, also while it starts. */
  readonly signal: AbortSignal;
  /** Registers something that has started. The process stops all in reverse order. Throws if the process is already stopping. */
  readonly add: <C extends RunningComponent>(component: C) => C;
  /** The certificate and key of two settings, which follow renewals. Undefined if one of them is not set. */
  readonly keyPair: (certificate: string, key: string) => RenewedKeyPair | undefined;
  readonly succession?: Succession;
}

/** The context of a component that reaches the others over the network. */
export interface ProcessContext<T extends SettingsTable> extends ComponentContext {
  /** The component's name, `scheduler`. */
  readonly name: string;
  /** The user for the requests of its informers. */
  readonly readsAs: string;
  readonly settings: Settings<T & typeof processSettings>;
  /** Metrics that are served at `/metrics`. */
  readonly metrics: Registry;
  /** What this component has registered with `add`. */
  readonly listAdded: () => readonly RunningComponent[];
  /** Ends the process at once with code 1, after an error from which it cannot recover. Its supervisor may restart it. */
  readonly fail: (error: unknown, message: string) => void;
  /** Adds a check to `/readyz` and `/healthz`. */
  readonly ready: (name: string, check: HealthCheck['check']) => void;
  /** Adds a debug page to the health server. */
  readonly page: (path: string, page: DebugPage) => void;
  /** Reads the file that a setting names again. Undefined if that fails. */
  readonly currentFile: (setting: string) => string | undefined;
}
