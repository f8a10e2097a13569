/** What a visitor finds of an HTTPS site, for `nestor compose up` and for the gateway. Apart from `#inspection`, which loads the diagnosis. */
export { lookUpHost, readCertificate, visitSite } from './src/site-probes';
export { type SiteRecords, siteRecordsPath, type SiteVisit, siteVisitPath } from './src/site-reports';
