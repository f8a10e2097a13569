import { Module } from '@nestjs/common';
import { ControlPlaneController } from './control-plane.controller';

/** The state of the control plane's services, for its page. */
@Module({ controllers: [ControlPlaneController] })
export class ControlPlaneModule {}
