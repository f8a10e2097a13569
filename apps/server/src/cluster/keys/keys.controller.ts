import { Controller } from '@nestjs/common';
import { type CaRotation } from '#pki';
import { operations, type RotationState } from '#servers-api/operations';
import { Operation } from '../../machine/api/operation';
import { KeysService } from './keys.service';

@Controller()
export class KeysController {
  constructor(private readonly keys: KeysService) {}

  @Operation(operations.keys.rotation)
  async rotation(): Promise<RotationState | null> {
    return (await this.keys.read()) ?? null;
  }

  @Operation(operations.keys.advance)
  advance(wanted: CaRotation): Promise<void> {
    return this.keys.advance(wanted);
  }
}
