import { type Projection } from '#controller';
import { type RunningComponent } from '#telemetry';
import { controllerSettings } from './common-settings';
import { type Component, type Declaration } from './component';
import { type ComponentDependencies } from './component-dependencies';
import { connectElected } from './connect';
import { type ComponentContext } from './process-context';
import { type Settings, type SettingsTable } from './settings';

interface ElectedDeclaration<T extends SettingsTable, Running> extends Declaration<T> {
  readonly actsAs: readonly [string, ...string[]];
  /** What the informers of a separate process keep of some resources. In `nestor up` they share the objects of the gateway. */
  readonly projections?: () => readonly Projection[];
  /** See `Component.check`. */
  check?(settings: Settings<T>): Promise<void>;
  create(settings: Settings<T>, dependencies: ComponentDependencies, context: ComponentContext): Promise<Running>;
}

/** Declares a component with leader election, such as a controller. The settings of the bus and of the election are added to its own. */
export function electedComponent<T extends SettingsTable, Running extends RunningComponent>(
  declaration: ElectedDeclaration<T, Running>,
): Component<T, ComponentDependencies, Running> {
  return {
    ...declaration,
    isElected: true,
    settings: { ...controllerSettings, ...declaration.settings },
    async start(process) {
      // The table has the settings of the bus and the election, which T does not show.
      const dependencies = await connectElected(
        process as unknown as Parameters<typeof connectElected>[0],
        declaration.actsAs[0],
        declaration.projections?.(),
      );
      process.add(await this.create(process.settings, dependencies, process));
    },
  };
}
