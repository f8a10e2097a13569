/** Apart from the messages, whose types the dashboard's page imports. */
export { ServersClient } from './src/servers-client';
