import { Module } from '@nestjs/common';
import { VirtualAddress } from './virtual-address';

@Module({ providers: [VirtualAddress], exports: [VirtualAddress] })
export class VirtualAddressModule {}
