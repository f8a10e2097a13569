/** Tar archives of directory trees, without the rest of the image store. */
export { maxPathLength } from '../src/layers/layer-tree';
export { LayerWriter } from '../src/layers/layer-writer';
export { canChown } from '../src/layers/owners';
export { SpecialFiles } from '../src/layers/special-files';
export { TarError } from '../src/tar/header';
export { packTree } from '../src/layers/pack-tree';
export { readTar, type TarEntry, type TarHeader } from '../src/tar/tar-reader';
export { encodeHeader, endOfArchive, packDirectory, packFile, paddingAfter } from '../src/tar/tar-writer';
