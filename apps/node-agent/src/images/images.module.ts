import { Module } from '@nestjs/common';
import { NodeModule } from '../node/node.module';
import { ImageCollector } from './image-collector';
import { ImageManager } from './image-manager';

/** Pulls images, and removes unused ones. */
@Module({ imports: [NodeModule], providers: [ImageManager, ImageCollector], exports: [ImageManager, ImageCollector] })
export class ImagesModule {}
