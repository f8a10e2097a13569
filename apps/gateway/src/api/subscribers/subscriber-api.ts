import { Injectable } from '@nestjs/common';
import { LazyModuleLoader, type ModuleRef } from '@nestjs/core';
import { busCredentialsPath, busObjectsPath, busReplayPath } from '#bus';
import { type PathRoute } from '../../core/request/path-route';
import { isNode } from './credentials-request';

const paths = [busCredentialsPath, busObjectsPath, busReplayPath];

/** Loads `SubscribersModule` with the first subscriber. Most clusters never have one. */
@Injectable()
export class SubscriberApi {
  private loading: Promise<ModuleRef> | undefined;

  constructor(private readonly loader: LazyModuleLoader) {}

  /** Nest's loader would give a second caller the module before its providers exist, so all callers share one promise. */
  load(): Promise<ModuleRef> {
    const loadModule = async () => (await import('./subscribers.module.js')).SubscribersModule;
    this.loading ??= this.loader.load(loadModule, { logger: false });
    return this.loading;
  }

  /** Nodes are not served here. They need credentials for a broker, and the resulting 404 tells them that the cluster has no brokers. */
  readonly route: PathRoute = async (request) => {
    if (!paths.includes(request.path) || isNode(request.user)) return undefined;
    const [module, { SubscriberRoutes }] = await Promise.all([this.load(), import('./subscriber-routes.js')]);
    return module.get(SubscriberRoutes).handle(request);
  };
}
