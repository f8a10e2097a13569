import { Injectable, type OnApplicationShutdown, type OnModuleInit } from '@nestjs/common';
import { type DataSource, type EntityTarget, type ObjectLiteral, type Repository } from 'typeorm';
import { type ControllerDependencies, InjectConfig, InjectDependencies } from '#controller';
import { type Database, openDatabase } from '#postgres';
import { type DashboardConfig } from '../config';
import { migrations } from './migrations';
import { SessionEntity } from './session.entity';
import { SignInLinkEntity } from './sign-in-link.entity';

/** The application's schema. Available from `onModuleInit` until all requests have ended. */
@Injectable()
export class DatabaseService implements OnModuleInit, OnApplicationShutdown {
  private database: Database | undefined;

  constructor(
    @InjectConfig() private readonly config: Pick<DashboardConfig, 'database'>,
    @InjectDependencies() private readonly dependencies: ControllerDependencies,
  ) {}

  async onModuleInit(): Promise<void> {
    const { clock, logger } = this.dependencies;
    this.database = await openDatabase({
      server: this.config.database,
      schema: 'dashboard',
      entities: [SessionEntity, SignInLinkEntity],
      migrations,
      clock,
      logger,
    });
  }

  async onApplicationShutdown(): Promise<void> {
    await this.database?.stop();
  }

  repository<T extends ObjectLiteral>(entity: EntityTarget<T>): Repository<T> {
    return this.source.getRepository(entity);
  }

  get source(): DataSource {
    if (this.database === undefined) throw new Error('the database is not open yet');
    return this.database.source;
  }
}
