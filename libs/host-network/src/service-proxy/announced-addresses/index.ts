/** Loaded on first use, by `own-addresses.ts`. */
export { AnnouncedAddresses } from './announced-addresses';
