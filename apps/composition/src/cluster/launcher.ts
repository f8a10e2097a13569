import {
  type Component,
  type ComponentContext,
  type Declaration,
  type Settings,
  type SettingsTable,
  settingsWith,
} from '#process';
import { type RunningComponent } from '#telemetry';
import { type ClusterConfig } from '../config/cluster-config';
import { type Values } from './wiring';

/** Starts components in this process from their declarations. */
export class Launcher {
  /** The running parts of each component that has started. */
  readonly running = new Map<Declaration, readonly RunningComponent[]>();
  private supplied: Values = {};

  constructor(
    readonly config: ClusterConfig,
    readonly context: ComponentContext,
  ) {}

  /** Sets values for all components that start from now on. */
  supply(values: Values): void {
    this.supplied = { ...this.supplied, ...values };
  }

  /** The user's settings take precedence over `defaults`, and `forced` over the user's. Fails with a SettingsError. */
  settingsOf<T extends SettingsTable>(
    component: Declaration<T>,
    defaults: Values = {},
    forced: Values = {},
  ): Settings<T> {
    const given = this.config.settingsOf(component.name);
    return settingsWith(component.settings, { ...this.supplied, ...defaults, ...given, ...forced });
  }

  async start<T extends SettingsTable, Dependencies, Running extends RunningComponent>(
    component: Component<T, Dependencies, Running>,
    dependencies: Dependencies,
    settings: Settings<T> = this.settingsOf(component),
  ): Promise<Running> {
    const parts: RunningComponent[] = [];
    const add: ComponentContext['add'] = (part) => {
      parts.push(part);
      return this.context.add(part);
    };
    const running = add(await component.create(settings, dependencies, { ...this.context, add }));
    this.running.set(component, parts);
    return running;
  }
}
