import { type PostgresServer } from '#process';
import { remoteServer } from './server-address';

/** The values of `databaseSettings` in `#process`. Files have been read. */
type DatabaseSettings = {
  readonly [Name in `DATABASE_${'URL' | 'URL_FILE' | 'CA_FILE' | 'CERT_FILE' | 'KEY_FILE'}`]: string | undefined;
};

/** The server that the settings name. Undefined if they name none. @throws PostgresError if they are invalid */
export function serverFromSettings(values: DatabaseSettings): PostgresServer | undefined {
  const url = values.DATABASE_URL_FILE?.trim() ?? values.DATABASE_URL;
  if (url === undefined) return undefined;
  return remoteServer(url, {
    caPem: values.DATABASE_CA_FILE,
    certificatePem: values.DATABASE_CERT_FILE,
    keyPem: values.DATABASE_KEY_FILE,
  });
}
