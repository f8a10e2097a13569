import { formatGroupVersion, type Resource } from '#api';
import { type ObjectClient } from '#client';
import { Discovery } from '#client/discovery';
import { type ObjectRef } from '#diagnosis';
import { ApiError, errorMessage, type KubernetesObject, UserError } from '#machinery';

export interface Target {
  readonly resource: Resource<KubernetesObject>;
  readonly ref: ObjectRef;
  readonly port?: string | number;
}

/** Turns `deploy web api` into `deploy/web` and `deploy/api`, as kubectl does. */
export function objectNames(words: readonly string[]): readonly string[] {
  const [kind = '', ...names] = words;
  if (words.every((word) => word.includes('/'))) return words;
  if (names.length > 0 && !words.some((word) => word.includes('/'))) return names.map((name) => `${kind}/${name}`);
  throw new UserError(`"${words.join(' ')}" names no object: use deployment/web, deploy web, or a URL with https://`);
}

/** Resolves names of the form `[namespace/]kind/name[:port]`. A Service may also be `service/name.namespace`. */
export class TargetResolver {
  private readonly discovery: Discovery;

  constructor(
    client: ObjectClient,
    private readonly namespace: string,
  ) {
    this.discovery = new Discovery(client);
  }

  async resolve(text: string, { hasPort = false } = {}): Promise<Target> {
    const [, path = text, port] = (hasPort && /^(.*):([\w-]+)$/.exec(text)) || [];
    const [, namespace, kind, fullName] = /^(?:([^/]+)\/)?([^/]+)\/([^/]+)$/.exec(path) ?? [];
    if (kind === undefined || fullName === undefined)
      throw new UserError(`"${text}" names no object: use kind/name, such as pod/web`);
    const resource = await this.discovery.byName(kind).catch((error: unknown) => {
      throw error instanceof ApiError ? error : new UserError(errorMessage(error), { cause: error });
    });
    const [name = '', inName] = resource.kind === 'Service' ? fullName.split('.') : [fullName];
    const scope = resource.namespaced ? { namespace: namespace ?? inName ?? this.namespace } : {};
    const ref = {
      apiVersion: formatGroupVersion(resource.group, resource.version),
      kind: resource.kind,
      ...scope,
      name,
    };
    return { resource, ref, port: port !== undefined && /^\d+$/.test(port) ? Number(port) : port };
  }
}
