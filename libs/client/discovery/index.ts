export { Discovery, hasName } from './src/discovery';
