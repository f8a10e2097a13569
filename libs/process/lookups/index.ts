/** Keeps a name without a response from delaying the lookups of other names. See ../README.md. */
export { isolateNameLookups } from './src/isolate-name-lookups';
