import { type ServiceAccount, resources } from '#api';
import { type DeepReadonly } from '#machinery';
import { ageColumn, nameColumn, tableOf } from '../common/table';
import { type ResourceStrategy } from '../strategy';

export const serviceAccounts: ResourceStrategy<ServiceAccount> = {
  resource: resources.serviceAccounts,
  prepareForCreate: keepNamesOnly,
  prepareForUpdate: keepNamesOnly,
  warningsOnCreate: warnings,
  warningsOnUpdate: (account, old) => (warnings(old).length > 0 ? [] : warnings(account)),
  returnsDeletedObject: true,
  table: tableOf(resources.serviceAccounts, [nameColumn, ageColumn]),
};

/** Keeps only the names of referenced Secrets, since they are always in the account's namespace. */
function keepNamesOnly(account: ServiceAccount): void {
  if (account.secrets !== undefined) account.secrets = account.secrets.map(({ name }) => (name ? { name } : {}));
}

function warnings({ metadata }: DeepReadonly<ServiceAccount>): string[] {
  const name = 'kubernetes.io/enforce-mountable-secrets';
  const text = 'deprecated in v1.32+; prefer separate namespaces to isolate access to mounted secrets';
  return metadata?.annotations?.[name] === undefined ? [] : [`metadata.annotations[${name}]: ${text}`];
}
