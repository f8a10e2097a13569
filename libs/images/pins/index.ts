/** The objects and annotations of uploaded images (ADR 57), without the code that transfers them. */
export { type ImageInspection, inspectAnnotation, inspectedCondition, readInspection } from './src/inspection';
export { completePins } from './src/latest-uploads';
export {
  annotatePins,
  formatPins,
  imageNamesOf,
  listPins,
  pinAnnotation,
  type Pins,
  readPins,
  selectPins,
  taggedName,
} from './src/pins';
export {
  blobsOf,
  type ImageVersion,
  nameOnNode,
  objectNameOf,
  shortId,
  type UploadedImage,
  uploadedImages,
} from './src/uploaded-image';
