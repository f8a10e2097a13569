import { Body, Controller } from '@nestjs/common';
import { type CaRotation } from '#pki';
import { Operation } from '../../machine/api/operation';
import { KeysService } from './keys.service';
import { type RotationState } from './rotation-state';

@Controller('keys')
export class KeysController {
  constructor(private readonly keys: KeysService) {}

  @Operation('rotation')
  rotation(): Promise<RotationState | undefined> {
    return this.keys.read();
  }

  @Operation('advance')
  advance(@Body() wanted: CaRotation): Promise<void> {
    return this.keys.advance(wanted);
  }
}
