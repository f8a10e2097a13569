import { Controller, Get, NotFoundException, Param } from '@nestjs/common';
import { type APIGroup, type APIGroupList, type APIResourceList } from '#api';
import { ApiRegistry, type ServedApi } from './api-registry';

/** The discovery and OpenAPI documents of the registered APIs. */
@Controller()
export class DiscoveryController {
  constructor(private readonly registry: ApiRegistry) {}

  @Get('apis')
  groups(): APIGroupList {
    const names = [...new Set(this.registry.all.map(({ group }) => group))];
    return { kind: 'APIGroupList', apiVersion: 'v1', groups: names.map((name) => this.describe(name)) };
  }

  @Get('apis/:group')
  group(@Param('group') name: string): APIGroup {
    if (!this.registry.all.some(({ group }) => group === name)) throw new NotFoundException();
    return { kind: 'APIGroup', apiVersion: 'v1', ...this.describe(name) };
  }

  @Get('apis/:group/:version')
  resources(@Param('group') group: string, @Param('version') version: string): APIResourceList {
    const { resources } = this.find(group, version);
    return {
      kind: 'APIResourceList',
      apiVersion: 'v1',
      groupVersion: `${group}/${version}`,
      resources: [...resources],
    };
  }

  @Get('openapi/v2')
  openApiV2(): object {
    const documents = this.registry.all.flatMap(({ openApi }) => openApi?.().v2 ?? []);
    return {
      swagger: '2.0',
      info: { title: 'Nestor', version: 'v1' },
      paths: Object.assign({}, ...documents.map(({ paths }) => paths)) as object,
      definitions: Object.assign({}, ...documents.map(({ definitions }) => definitions)) as object,
    };
  }

  @Get('openapi/v3')
  openApiV3(): object {
    const described = this.registry.all.filter(({ openApi }) => openApi !== undefined);
    const paths = described.map(({ group, version }) => `apis/${group}/${version}`);
    return { paths: Object.fromEntries(paths.map((path) => [path, { serverRelativeURL: `/openapi/v3/${path}` }])) };
  }

  @Get('openapi/v3/apis/:group/:version')
  openApiV3Of(@Param('group') group: string, @Param('version') version: string): object {
    const { openApi } = this.find(group, version);
    if (openApi === undefined) throw new NotFoundException();
    return openApi().v3;
  }

  private find(group: string, version: string): ServedApi {
    const api = this.registry.find(group, version);
    if (api === undefined) throw new NotFoundException();
    return api;
  }

  private describe(name: string): APIGroup {
    const versions = this.registry.all
      .filter(({ group }) => group === name)
      .sort((a, b) => b.versionPriority - a.versionPriority)
      .map(({ version }) => ({ groupVersion: `${name}/${version}`, version }));
    return { name, versions, preferredVersion: versions[0] };
  }
}
