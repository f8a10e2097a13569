import { Controller, Get, Param, Query } from '@nestjs/common';
import { notFound } from '#machinery';
import { type ListQuery, refuseWatch, selects } from '#serving/extension-server';
import { apiVersion, group, type Recommendation, recommendationFor } from './recommendation';
import { UsageHistoryService } from './usage-history.service';

const resource = { group, resource: 'recommendations' };

/** Recommended requests for the containers of each workload, for `nestor advise`. */
@Controller(`apis/${apiVersion}`)
export class AdviceController {
  constructor(private readonly history: UsageHistoryService) {}

  @Get(['recommendations', 'namespaces/:namespace/recommendations'])
  list(@Query() query: ListQuery, @Param('namespace') namespace?: string): object {
    refuseWatch(query, resource);
    const items = this.recommendations(namespace).filter(selects(query));
    return { kind: 'RecommendationList', apiVersion, metadata: {}, items };
  }

  @Get('namespaces/:namespace/recommendations/:name')
  get(@Param('namespace') namespace: string, @Param('name') name: string): Recommendation {
    const found = this.recommendations(namespace).find(({ metadata }) => metadata.name === name);
    if (found === undefined) throw notFound(resource, name);
    return found;
  }

  private recommendations(namespace?: string): Recommendation[] {
    const key = ({ metadata }: Recommendation): string => `${metadata.namespace}/${metadata.name}`;
    return this.history
      .list(namespace)
      .map(recommendationFor)
      .filter(({ containerRecommendations }) => containerRecommendations.length > 0)
      .sort((a, b) => (key(a) < key(b) ? -1 : 1));
  }
}
