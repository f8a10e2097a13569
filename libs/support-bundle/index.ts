export { writeBundle } from './src/write-bundle';
