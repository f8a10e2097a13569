import { Module } from '@nestjs/common';
import { ApiRegistry } from '#serving/extension-server';
import { EntriesController } from './entries.controller';
import { group, version } from './entry';
import { LogAccess } from './log-access';

const verbs = ['get', 'list', 'watch'];

/** Serves the API group `logs.nestor.dev`. */
@Module({ controllers: [EntriesController], providers: [LogAccess] })
export class SearchModule {
  constructor(registry: ApiRegistry) {
    registry.add({
      group,
      version,
      groupPriorityMinimum: 100,
      versionPriority: 10,
      resources: [
        { name: 'entries', singularName: 'entry', namespaced: true, kind: 'LogEntry', verbs },
        {
          name: 'histogram',
          singularName: 'histogram',
          namespaced: true,
          kind: 'LogHistogram',
          verbs: ['get', 'list'],
        },
      ],
    });
  }
}
