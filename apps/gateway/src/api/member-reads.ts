import { Inject, Injectable } from '@nestjs/common';
import { acmeCertificates } from '#acme';
import { resources } from '#api';
import { type DeepReadonly, expired, type KubernetesObject } from '#machinery';
import { type KeyValueStore } from '#store';
import { isKeptFor } from '#teams';
import { attributesOf, type Authorizer, AUTHORIZER } from '../auth/authz/attributes';
import { guard } from '../storage/object-storage';
import { VersionedObject } from '../core/cache/versioned-object';
import { type ApiRequest } from '../core/request/api-request';
import { type WatchSink } from '../core/request/api-result';
import { type RequestInfo } from '../core/request/request-info';
import { ResourceTable } from '../core/resources/resource-table';
import { STORE } from '../core/tokens';
import { type ListPage } from '../storage/registry/reader';

/** The Namespace in which a request was authorized. */
export interface MemberScope {
  readonly namespace: VersionedObject;
  /** The request reads AcmeCertificates, which are cluster-scoped and outlive their namespace. */
  readonly readsRecords: boolean;
}

/**
 * Keeps the lists and watches of a namespace's members within the lifetime of that Namespace object. An old `resourceVersion` would otherwise
 * show them the Secrets of an earlier namespace with the same name, and an open watch would show them the Secrets of a later one. Clients
 * get only what the API allows at any time: 410 Gone, or the end of a watch.
 */
@Injectable()
export class MemberReads {
  constructor(
    private readonly table: ResourceTable,
    @Inject(AUTHORIZER) private readonly authorizer: Authorizer,
    @Inject(STORE) private readonly store: KeyValueStore,
  ) {}

  /**
   * Undefined for a user who may make this request in all namespaces. Call it in the same tick as the authorization, so that both see the
   * same state of the cache.
   */
  scopeOf({ user, query }: ApiRequest, info: RequestInfo): MemberScope | undefined {
    const readsRecords = info.group === acmeCertificates.group && info.resource === acmeCertificates.plural;
    const [name = ''] = readsRecords ? info.name.split('.') : [info.namespace];
    if (name === '') return undefined;
    // The right to read a record follows from its name.
    const everywhere = { ...info, namespace: '', name: readsRecords ? '' : info.name };
    if (this.authorizer.authorize(attributesOf(user, everywhere, query)).allowed) return undefined;
    const { cache } = this.table.require(resources.namespaces);
    const namespace = cache.get(cache.prefix + name);
    return namespace && { namespace, readsRecords };
  }

  /** The revision at which the Namespace was created, or any later one that is not after `wanted`. */
  async findOldestRevision({ namespace }: MemberScope, wanted: number): Promise<number> {
    if (wanted >= namespace.revision) return namespace.revision;
    // The cache has only the revision of the last change.
    const { kvs } = await guard(this.store.range({ key: namespace.key, keysOnly: true }));
    return kvs[0]?.createRevision ?? namespace.revision;
  }

  /** @throws Expired if the page is older than the namespace */
  async limitPage(scope: MemberScope, page: ListPage): Promise<ListPage> {
    const revision = Number(page.metadata.resourceVersion);
    if (revision < (await this.findOldestRevision(scope, revision)))
      throw expired('The resourceVersion for the provided list is too old.');
    return { ...page, items: page.items.filter(({ object }) => !isForeignRecord(scope, object)) };
  }

  /** A sink that ends the watch, instead of sending an event, once the Namespace is gone. */
  limitWatch(scope: MemberScope, sink: WatchSink): WatchSink {
    const { cache } = this.table.require(resources.namespaces);
    const { key, object: namespace } = scope.namespace;
    return {
      send: (event) => {
        if (cache.get(key)?.object.metadata?.uid !== namespace.metadata?.uid) return false;
        const isHidden = event.object instanceof VersionedObject && isForeignRecord(scope, event.object.object);
        return isHidden || sink.send(event);
      },
      drained: () => sink.drained?.(),
      end: () => sink.end(),
    };
  }
}

function isForeignRecord({ namespace, readsRecords }: MemberScope, object: DeepReadonly<KubernetesObject>): boolean {
  return readsRecords && !isKeptFor(namespace.object, object);
}
