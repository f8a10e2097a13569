/** For the tests on real network namespaces. The library's index leaves the class out, so that it loads on first use. */
export { AnnouncedAddresses } from './announced-addresses';
