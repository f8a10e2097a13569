/** Apart from the messages, whose types the dashboard's page imports. */
export { NoServersError, ServersClient, ServersForbiddenError } from './src/servers-client';
