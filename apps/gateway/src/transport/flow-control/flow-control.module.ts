import { Module } from '@nestjs/common';
import { FlowControl } from './flow-control';
import { FlowSchemaController } from './flow-schema-controller';

/** API Priority and Fairness. */
@Module({ providers: [FlowControl, FlowSchemaController], exports: [FlowControl] })
export class FlowControlModule {}
