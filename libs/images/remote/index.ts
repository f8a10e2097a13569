/** A user's view of the images that were uploaded to a namespace (ADR 57). */
export { RemoteImages } from './src/remote-images';
