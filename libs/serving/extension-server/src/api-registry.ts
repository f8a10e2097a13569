import { Injectable } from '@nestjs/common';
import { type APIResource } from '#api';

/** A version of an API group that a module serves. */
export interface ServedApi {
  /** `metrics.k8s.io` */
  readonly group: string;
  /** `v1beta1` */
  readonly version: string;
  /** Order of the groups in discovery, and of the versions in the group. Higher ones come first. */
  readonly groupPriorityMinimum: number;
  readonly versionPriority: number;
  readonly resources: readonly APIResource[];
  /** Whether the API needs an APIService now. Default: always. An existing one stays. */
  readonly isWanted?: () => boolean;
  /** Loads the OpenAPI documents on first use, since few clients ask for them. */
  readonly openApi?: () => OpenApiDocuments;
}

export interface OpenApiDocuments {
  readonly v2: { readonly paths: object; readonly definitions: object };
  readonly v3: object;
}

/** Knows the APIs of all modules. A module adds its own in its constructor; they are then in discovery and have an APIService. */
@Injectable()
export class ApiRegistry {
  private readonly apis: ServedApi[] = [];

  add(api: ServedApi): void {
    this.apis.push(api);
  }

  get all(): readonly ServedApi[] {
    return this.apis;
  }

  find(group: string, version: string): ServedApi | undefined {
    return this.apis.find((api) => api.group === group && api.version === version);
  }
}
