import { type DeclaredRole, rbac } from '#api';
import { type RunningComponent } from '#telemetry';
import { type ComponentDependencies } from './component-dependencies';
import { users } from './identities';
import { type ComponentContext, type ProcessContext } from './process-context';
import { type Settings, type SettingsTable } from './settings';

/** What the rest of a cluster must know about a component. */
export interface Declaration<T extends SettingsTable = SettingsTable> {
  /** Name of its folder, its certificate and, if it has leader election, its lease. */
  readonly name: string;
  /** What it does, in a few words. */
  readonly description: string;
  /** Its environment variables, and its keys in `cluster.yaml`. */
  readonly settings: T;
  /**
   * Users of the API as which it sends requests over the bus. Empty: it only reports its metrics there. Absent: it has no certificate for the bus
   * under its own name.
   */
  readonly actsAs?: readonly string[];
  /** The user for the requests of its informers. Default: the first of `actsAs`. */
  readonly readsAs?: string;
  /** Permissions of its users, besides those in upstream's bootstrap policy. Gateways create the roles and their bindings. */
  readonly roles?: readonly DeclaredRole[];
  /** One replica leads, by the lease `kube-system/<name>`, which the first user of `actsAs` writes. */
  readonly isElected?: true;
  /** The clusters that run it from their start. Default: those with nodes, which include those of `servers`. Empty: it starts on request. */
  readonly runsIn?: readonly ('cluster' | 'servers' | 'federation')[];
  /** DNS names of the Services that it serves over HTTPS. Its certificate is for these. */
  readonly serves?: readonly string[];
  /** Files in its folder of `nestor pki init`, by the setting for the path. `TLS_*` need not be listed. */
  readonly keys?: Readonly<Record<string, string>>;
}

/** A part of a cluster. `apps/<name>/component.ts` declares it, and `apps/components.ts` lists all. */
export interface Component<
  T extends SettingsTable = SettingsTable,
  Dependencies = ComponentDependencies,
  Running extends RunningComponent = RunningComponent,
> extends Declaration<T> {
  /**
   * Starts the component, wherever it runs. The caller stops the result. Loads the code only now, since the list of components is also read by
   * programs that start none.
   */
  create(settings: Settings<T>, dependencies: Dependencies, context: ComponentContext): Promise<Running>;
  /** Validates the settings without starting anything; rejects with a `SettingsError`. Must not read settings marked `isWiring`, which are absent. */
  check?(settings: Settings<T>): Promise<void>;
  /** Connects to the other processes of the cluster, and calls `create`. Not used where the cluster is one process. */
  start(process: ProcessContext<T>): Promise<void>;
}

export type AnyComponent = Component<SettingsTable, unknown>;

const PREFIX = 'nestor:';

/**
 * The common name of a component's certificate, which is also the owner of its connection to the bus. Its only permission is to act as the
 * component's users.
 */
export function processUser(component: string): string {
  return `${PREFIX}${component}`;
}

/** The user as which a component's informers read. */
export function readerOf({ readsAs, actsAs }: Pick<Declaration, 'readsAs' | 'actsAs'>): string {
  return readsAs ?? actsAs?.[0] ?? users.informers;
}

/**
 * The permissions of certificates on the bus: for the common name of a component's certificate, the users as which its holder may act. The
 * function returns undefined for all other names.
 */
export function busPermissions(components: readonly Declaration[]): (user: string) => readonly string[] | undefined {
  const permissions = new Map<string, readonly string[]>();
  for (const component of components) {
    if (component.actsAs === undefined) continue;
    const readers = component.actsAs.length === 0 ? [] : [readerOf(component)];
    permissions.set(processUser(component.name), [...new Set([...readers, ...component.actsAs])]);
  }
  return (user) => permissions.get(user);
}

/** The Lease in kube-system of the components with SHARED_ELECTION. */
export const sharedLease = 'nestor-controllers';

/** The roles that the components declare, and the roles for their leases. */
export function declaredRoles(components: readonly Declaration[]): DeclaredRole[] {
  const leases = components
    .filter(({ isElected }) => isElected)
    .map(({ name, actsAs = [] }): DeclaredRole => ({
      name: `nestor:leader-election:${name}`,
      namespace: 'kube-system',
      user: actsAs[0],
      // A rule for create cannot have resource names.
      rules: [
        rbac.rule('create', 'coordination.k8s.io', 'leases'),
        rbac.rule('get update', 'coordination.k8s.io', 'leases', name),
        rbac.rule('get update', 'coordination.k8s.io', 'leases', sharedLease),
      ],
    }));
  return [...components.flatMap(({ roles = [] }) => roles), ...leases];
}
