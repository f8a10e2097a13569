import { Module } from '@nestjs/common';
import { ProcessesModule } from '../../machine/processes/processes.module';
import { KeysController } from './keys.controller';
import { KeysService } from './keys.service';

@Module({ imports: [ProcessesModule], controllers: [KeysController], providers: [KeysService], exports: [KeysService] })
export class KeysModule {}
