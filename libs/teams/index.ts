/** The labels and domains of teams. See README.md. */
export { domainsOf, isTeamPolicy, TeamDomains, teamNames, teamOf } from './src/teams';
