import { type Duplex } from 'node:stream';
import { Inject, Injectable } from '@nestjs/common';
import { type RemoteVersion } from '#api';
import { type Clock, internalError } from '#machinery';
import { type ApiRequest } from '../../core/request/api-request';
import { type ApiResult } from '../../core/request/api-result';
import { CLOCK } from '../../core/tokens';
import { forwardToServer, upgradeToServer } from './aggregation-proxy';
import { RemoteApis } from './remote-apis';
import { RemoteDocuments } from './remote-documents';

/**
 * Serves the APIs of extension API servers, which register with APIServices. Without any it only follows the APIServices:
 * checks, connections and documents begin with the first one that names a Service.
 */
@Injectable()
export class Aggregator {
  readonly openApiV2: RemoteDocuments;
  readonly openApiV3: RemoteDocuments;

  constructor(
    readonly apis: RemoteApis,
    @Inject(CLOCK) clock: Clock,
  ) {
    this.openApiV2 = new RemoteDocuments(this.apis, '/openapi/v2', clock);
    this.openApiV3 = new RemoteDocuments(this.apis, '/openapi/v3', clock);
  }

  /** The remote group versions, for discovery. The array is the same until something changes. */
  get versions(): readonly RemoteVersion[] {
    return this.apis.versions;
  }

  /**
   * @param path of the API: the path of the request, or the part of it after `/openapi/v3`
   * @returns undefined if no extension API server has the path; `request` must have been authorized
   */
  handle(request: ApiRequest, path = request.path): Promise<ApiResult> | undefined {
    const api = this.apis.find(path);
    return api === undefined ? undefined : forwardToServer(request, api);
  }

  /** The same for upgrade requests. Resolves when the connection ends. */
  upgrade(request: ApiRequest, client: Duplex, head: Buffer): Promise<void> | undefined {
    const api = this.apis.find(request.path);
    if (api === undefined) return undefined;
    const { wire } = request;
    if (wire === undefined) throw internalError('upgrade requests need an HTTP connection');
    return upgradeToServer(request, wire, api, client, head);
  }
}
