/** The images of a cluster on this machine. Apart from `index.ts`, so that `nestor up` does not load this code. */
export { ClusterImages, type PullOptions } from './src/images/cluster-images';
