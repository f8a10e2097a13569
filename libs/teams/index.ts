/** The labels and domains of teams. See README.md. */
export {
  dashboardDomainNames,
  dashboardDomainOf,
  domainsOf,
  isTeamPolicy,
  TeamDomains,
  teamNames,
  teamOf,
} from './src/teams';
