/** Apart from the messages, whose types the dashboard's page imports. */
export { ServersClient, ServersRefusalError } from './src/servers-client';
