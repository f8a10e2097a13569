import { type APIResource, groupVersionPath, type ResourceDefinition } from '#api';
import { type ObjectClient } from '#client';
import { type Clock, type GroupKind, type GroupResource, goQuote, hasReason, ignoring } from '#machinery';

/** Where objects of a kind are served. */
export type ServedKind = Pick<ResourceDefinition, 'group' | 'version' | 'plural' | 'singular' | 'kind'>;

interface GroupDocument {
  readonly versions: readonly { readonly version: string }[];
}

interface ResourceList {
  readonly resources?: readonly Pick<APIResource, 'name' | 'kind' | 'singularName'>[];
}

/** As upstream: changes are seen after this time at the latest. */
const maxAgeMs = 30_000;

/** Finds out what the API serves, also custom resources and extension API servers. Concurrent calls share requests. */
export class Discovery {
  private readonly documents = new Map<string, Promise<unknown>>();
  private since = 0;

  constructor(
    private readonly client: ObjectClient,
    private readonly clock: Clock,
  ) {}

  /** Finds a kind in the first version of its group that has it, as upstream's RESTMapper. Rejects if there is none. */
  async find({ group, kind }: GroupKind): Promise<ServedKind> {
    const found = await this.search(group, (resource) => resource.kind === kind);
    if (found === undefined) throw new Error(`no matches for kind ${goQuote(kind)} in group ${goQuote(group)}`);
    return found;
  }

  /** Finds the kind of a resource such as `deployments.apps`. */
  findResource({ group, resource: name }: GroupResource): Promise<ServedKind | undefined> {
    return this.search(group, (resource) => resource.name === name);
  }

  private async search(
    group: string,
    isWanted: (resource: Pick<APIResource, 'name' | 'kind'>) => boolean,
  ): Promise<ServedKind | undefined> {
    for (const version of group === '' ? ['v1'] : await this.versionsOf(group)) {
      const { resources = [] } = await this.read<ResourceList>(groupVersionPath(group, version));
      const found = resources.find((resource) => !resource.name.includes('/') && isWanted(resource));
      if (found === undefined) continue;
      const { name: plural, kind, singularName } = found;
      return { group, version, plural, kind, singular: singularName === '' ? kind.toLowerCase() : singularName };
    }
    return undefined;
  }

  /** The versions of a group, the preferred one first. Empty if the group is not served. */
  async versionsOf(group: string): Promise<readonly string[]> {
    const document = await ignoring(this.read<GroupDocument>(`/apis/${group}`), 'NotFound');
    return document?.versions.map(({ version }) => version) ?? [];
  }

  private read<T>(path: string): Promise<T> {
    if (this.clock.monotonic() - this.since > maxAgeMs) {
      this.documents.clear();
      this.since = this.clock.monotonic();
    }
    let document = this.documents.get(path);
    if (document === undefined) {
      document = this.client.raw({ method: 'GET', path });
      this.documents.set(path, document);
      document.catch((error: unknown) => {
        if (!hasReason(error, 'NotFound')) this.documents.delete(path);
      });
    }
    return document as Promise<T>;
  }
}
