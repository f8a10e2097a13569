import { Module } from '@nestjs/common';
import { NodeModule } from '../node/node.module';
import { ImageCollector } from './image-collector';
import { ImageManager } from './image-manager';
import { UploadedImages } from './uploaded-images';

/** Pulls images, and removes unused ones. */
@Module({
  imports: [NodeModule],
  providers: [ImageManager, ImageCollector, UploadedImages],
  exports: [ImageManager, ImageCollector],
})
export class ImagesModule {}
