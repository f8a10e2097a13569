import { Inject, Injectable, Optional } from '@nestjs/common';
import { groupVersionPath, resources } from '#api';
import { type ObjectClient } from '#client';
import { isFinished, type Release, releaseControllerName, releases } from '#compose/releases';
import { type UserInfo } from '#kinds';
import { type Clock, forbidden, ignoring, isObject, pollUntil, serviceUnavailable } from '#machinery';
import { type ApiRequest } from '../../core/request/api-request';
import { type ApiResult, jsonResult } from '../../core/request/api-result';
import { type RequestInfo } from '../../core/request/request-info';
import { ResourceTable } from '../../core/resources/resource-table';
import { CLIENT, CLOCK, SERVERS } from '../../core/tokens';
import { Reader } from '../../storage/registry/reader';
import type { ServersHandler } from '../servers/servers-handler';
import { releaseDefinition } from './objects';

const controllerUser = `system:serviceaccount:kube-system:${releaseControllerName}`;
const discoveryPath = groupVersionPath(releases.group, releases.version);
const groupResource = { group: releases.group, resource: releases.plural };

/** Installs the Release resource when it is first needed, and lets the release controller act for the author of a Release. */
@Injectable()
export class ReleaseApi {
  private installing: Promise<void> | undefined;

  constructor(
    private readonly table: ResourceTable,
    private readonly reader: Reader,
    @Inject(CLIENT) private readonly client: ObjectClient,
    @Inject(CLOCK) private readonly clock: Clock,
    @Optional() @Inject(SERVERS) private readonly servers?: ServersHandler,
  ) {}

  /**
   * Answers the discovery of the Releases' group version until the CRD does. So each user can tell, without a write, that this cluster
   * takes Releases. Undefined for other requests.
   */
  announce({ verb, path }: RequestInfo): ApiResult | undefined {
    if (verb !== 'get' || path !== discoveryPath || this.findServed() !== undefined) return undefined;
    const groupVersion = `${releases.group}/${releases.version}`;
    return jsonResult(200, { kind: 'APIResourceList', apiVersion: 'v1', groupVersion, resources: [] });
  }

  /** Whether the request stores a Release. A cluster that never gets one does not load the code for custom resources. */
  needsDefinition({ verb, group, resource }: RequestInfo, query: URLSearchParams): boolean {
    return verb === 'create' && group === releases.group && resource === releases.plural && !query.has('dryRun');
  }

  /**
   * Creates the CRD.
   * @throws Forbidden if a server may still run an earlier version, whose gateway would accept any author
   */
  install(): Promise<void> {
    this.installing ??= this.createDefinition().finally(() => (this.installing = undefined));
    return this.installing;
  }

  /**
   * The user whose rights a request of the release controller has.
   * @param reference the namespace, name and UID of the Release, as the sender gave them
   * @throws Forbidden
   */
  async findAuthor(request: ApiRequest, info: RequestInfo, reference: unknown): Promise<UserInfo> {
    const { namespace = '', name = '', uid } = (isObject(reference) ? reference : {}) as Record<string, string>;
    const refuse = (cause: string) => forbidden(groupResource, String(name), cause);
    if (request.user.name !== controllerUser) throw refuse('only the release controller acts for an author');
    if (request.method !== 'GET' && info.namespace !== namespace) throw refuse('it writes only in its own namespace');
    const served = this.findServed();
    if (served === undefined) throw serviceUnavailable('this gateway does not serve releases yet');
    const stored = served.cache.get(served.key(namespace, name)) ?? (await this.reader.find(served, namespace, name));
    const { metadata, spec, status } = (stored?.object ?? {}) as Partial<Release>;
    if (metadata?.uid !== uid || spec?.author === undefined) throw refuse('it has been deleted');
    const isForContent = info.resource === 'secrets' && info.namespace === namespace && info.name === name;
    if (isFinished({ status }) && !isForContent) throw refuse('it has finished');
    const { username, groups, uid: userUid } = spec.author;
    if (await this.isRemovedAccount(username, userUid)) throw refuse(`its author ${username} has been removed`);
    return { name: username, groups, ...(userUid !== undefined && { uid: userUid }) };
  }

  /** A later ServiceAccount with the same name is another user. */
  private async isRemovedAccount(username: string, uid: string | undefined): Promise<boolean> {
    const [, namespace, name] = /^system:serviceaccount:([^:]+):([^:]+)$/.exec(username) ?? [];
    if (namespace === undefined || name === undefined || uid === undefined) return false;
    const accounts = this.table.require(resources.serviceAccounts);
    if (accounts.cache.get(accounts.key(namespace, name))?.object.metadata?.uid === uid) return false;
    return (await this.reader.find(accounts, namespace, name))?.object.metadata?.uid !== uid;
  }

  private findServed() {
    return this.table.find(releases.group, releases.version, releases.plural);
  }

  private async createDefinition(): Promise<void> {
    if ((await this.servers?.haveAllOwnVersion()) === false)
      throw forbidden(
        groupResource,
        '',
        'the servers take their first release only when all of them respond and run one version; see nestor status',
      );
    await ignoring(this.client.create(resources.customResourceDefinitions, releaseDefinition), 'AlreadyExists');
    if (!(await pollUntil(this.clock, { timeoutMs: 10_000, intervalMs: 50 }, () => this.findServed())))
      throw serviceUnavailable(`the CRD ${releaseDefinition.metadata?.name} is not established`);
  }
}
