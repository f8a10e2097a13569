import { Module } from '@nestjs/common';
import { ComposeController } from './compose.controller';

/** Restarts and rolls back projects, changes their variables and cancels their releases, as `nestor compose` does for the signed-in user. */
@Module({ controllers: [ComposeController] })
export class ComposeModule {}
