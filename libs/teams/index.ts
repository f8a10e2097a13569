/** The labels and domains of teams, and the incarnations of namespaces. See README.md. */
export {
  belongsTo,
  continueIncarnation,
  type Incarnation,
  incarnationOf,
  restoredFromAnnotation,
} from './src/incarnation';
export { isKeptFor, namespaceUidAnnotation, reviewInIncarnation } from './src/past-access';
export {
  dashboardDomainNames,
  dashboardDomainOf,
  domainsOf,
  isTeamPolicy,
  TeamDomains,
  teamNames,
  teamOf,
  userNames,
} from './src/teams';
