import { Module } from '@nestjs/common';
import { AdmissionModule } from '../admission/admission.module';
import { AuthModule } from '../auth/auth.module';
import { AggregationModule } from '../extensions/aggregation/aggregation.module';
import { PartsReader } from '../extensions/problems/parts-reader';
import { ProblemFinder } from '../extensions/problems/problem-finder';
import { ProxyModule } from '../extensions/proxy/proxy.module';
import { Writer } from '../storage/registry/writer';
import { StorageModule } from '../storage/storage.module';
import { ApiServer } from './api-server';
import { MemberReads } from './member-reads';
import { PathHandler } from './non-resource/path-handler';
import { Patcher } from './patcher';
import { ResourceHandlers } from './resource-handlers';
import { TokenReviewHandler } from './reviews/authentication-reviews';
import { SubscriberApi } from './subscribers/subscriber-api';
import { BindingHandler } from './subresources/binding';
import { ComponentStatusHandler } from './subresources/component-statuses';
import { EvictionHandler } from './subresources/eviction';
import { LogHandler } from './subresources/pod-log';
import { ScaleHandler } from './subresources/scale';
import { Subresources } from './subresources/subresources';
import { TokenHandler } from './subresources/token';
import { WithoutUpgradeHandler } from './subresources/without-upgrade';

/** The API server, which handles authenticated requests of all transports. */
@Module({
  imports: [AdmissionModule, AggregationModule, AuthModule, ProxyModule, StorageModule],
  providers: [
    ApiServer,
    BindingHandler,
    ComponentStatusHandler,
    EvictionHandler,
    LogHandler,
    MemberReads,
    PartsReader,
    Patcher,
    PathHandler,
    ProblemFinder,
    ResourceHandlers,
    ScaleHandler,
    Subresources,
    SubscriberApi,
    TokenHandler,
    TokenReviewHandler,
    WithoutUpgradeHandler,
    Writer,
  ],
  exports: [ApiServer, SubscriberApi, Writer],
})
export class ApiModule {}
