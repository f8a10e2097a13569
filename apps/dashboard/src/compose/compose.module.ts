import { Module } from '@nestjs/common';
import { ComposeController } from './compose.controller';

/** Restarts and rolls back projects, as `nestor compose` does for the signed-in user. */
@Module({ controllers: [ComposeController] })
export class ComposeModule {}
