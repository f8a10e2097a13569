/** Apart from the messages, whose types the dashboard's page imports. */
export { NoServersError, ServersClient } from './src/servers-client';
