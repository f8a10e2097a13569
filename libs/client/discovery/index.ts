export { Discovery } from './src/discovery';
