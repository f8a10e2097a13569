import { type Duplex } from 'node:stream';
import { type BeforeApplicationShutdown, type OnApplicationBootstrap } from '@nestjs/common';
import { type RemoteVersion } from '#api';
import { internalError } from '#machinery';
import { type GatewayConfig } from '../../config';
import { type Backends } from '../proxy/backends';
import { type ApiRequest } from '../../core/request/api-request';
import { type ApiResult } from '../../core/request/api-result';
import { forwardToServer, upgradeToServer } from './aggregation-proxy';
import { AvailabilityController, type AvailabilityOptions } from './availability-controller';
import { ExtensionServer } from './extension-server';
import { RemoteApis } from './remote-apis';
import { RemoteDocuments } from './remote-documents';

export interface AggregatorOptions extends Omit<AvailabilityOptions, 'apis'> {
  readonly backends: Pick<Backends, 'endpointsOf'>;
  readonly frontProxy: GatewayConfig['frontProxy'];
}

/**
 * Serves the APIs of extension API servers, which register with APIServices. Without any it only follows the APIServices:
 * checks, connections and documents begin with the first one that names a Service.
 */
export class Aggregator implements OnApplicationBootstrap, BeforeApplicationShutdown {
  readonly apis: RemoteApis;
  readonly openApiV2: RemoteDocuments;
  readonly openApiV3: RemoteDocuments;
  private controller: AvailabilityController | undefined;

  constructor(private readonly options: AggregatorOptions) {
    const { table, backends, frontProxy, clock } = options;
    this.apis = new RemoteApis(table, (definition) => new ExtensionServer(definition, backends, frontProxy));
    this.openApiV2 = new RemoteDocuments(this.apis, '/openapi/v2', clock);
    this.openApiV3 = new RemoteDocuments(this.apis, '/openapi/v3', clock);
  }

  /** The remote group versions, for discovery. The array is the same until something changes. */
  get versions(): readonly RemoteVersion[] {
    return this.apis.versions;
  }

  /** Begins to check the servers. */
  onApplicationBootstrap(): void {
    const startOnce = (): void => {
      if (this.apis.isEmpty || this.controller !== undefined) return;
      this.controller = new AvailabilityController({ ...this.options, apis: this.apis });
      this.controller.start();
    };
    startOnce();
    this.apis.onChange(startOnce);
  }

  async beforeApplicationShutdown(): Promise<void> {
    this.apis.stop();
    await this.controller?.stop();
  }

  /**
   * @param path of the API: that of the request, or the part of it after `/openapi/v3`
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
