import { resources, type Secret, type ServiceAccount } from '#api';
import {
  type Lister,
  InjectConfig,
  type Informer,
  InjectInformer,
  InjectLister,
  InjectWatches,
  KeyReconciler,
  type Watches,
} from '#controller';
import { type DeepReadonly, type ObjectKey, ignoring, keyOf } from '#machinery';
import { issueLegacyToken } from '#pki';
import { type ResourceControllerConfig } from '../config';

const TYPE = 'kubernetes.io/service-account-token';
const NAME = 'kubernetes.io/service-account.name';
const UID = 'kubernetes.io/service-account.uid';
const ACCOUNT = 'token-secret/account';

/**
 * Fills Secrets of type `kubernetes.io/service-account-token`, and deletes them with their ServiceAccount (upstream's tokens controller).
 * Keys are `namespace/secret`, or `namespace/secret/account` when the Secret was deleted and the account may still list it.
 *
 * The caches have only the metadata of Secrets, so candidates are found by annotation and read before anything is decided.
 */
@KeyReconciler({ name: 'serviceaccount_tokens_secret' })
export class TokenSecretReconciler implements KeyReconciler {
  constructor(
    @InjectConfig() private readonly config: ResourceControllerConfig,
    @InjectInformer(resources.secrets) private readonly secrets: Informer<Secret>,
    @InjectLister(resources.serviceAccounts) private readonly accounts: Lister<ServiceAccount>,
    @InjectWatches() watches: Watches,
  ) {
    if (this.config.tokens === undefined) return;
    const add = (secret: DeepReadonly<Secret>): void => {
      if (accountOf(secret) !== undefined) watches.queue.add(keyOf(secret));
    };
    watches.handler(resources.secrets, {
      onAdd: add,
      onUpdate: add,
      onDelete: (secret) => {
        const account = accountOf(secret);
        if (account !== undefined) watches.queue.add(`${keyOf(secret)}/${account}`);
      },
    });
    this.secrets.addIndex(ACCOUNT, (secret) => {
      const account = accountOf(secret);
      return account === undefined ? [] : [`${secret.metadata.namespace}/${account}`];
    });
    watches.mapped(resources.serviceAccounts, ({ metadata }) =>
      this.secrets.lister.byIndex(ACCOUNT, `${metadata.namespace}/${metadata.name}`).map(keyOf),
    );
  }

  async reconcile(key: string): Promise<void> {
    const [namespace = '', name = '', account] = key.split('/');
    if (account !== undefined) return this.dropReference({ namespace, name: account }, name);
    if (this.secrets.lister.get(namespace, name) === undefined) return;
    const { client } = this.tokens();
    const secret = await client.get(resources.secrets, { namespace, name });
    const accountName = accountOf(secret);
    if (secret.type !== TYPE || accountName === undefined) return;
    const owner = await this.findAccount({ namespace, name: accountName }, secret.metadata?.annotations?.[UID]);
    if (owner !== undefined) return this.fill(secret, owner);
    await client.delete(resources.secrets, { namespace, name }, { preconditions: { uid: secret.metadata?.uid } });
  }

  private async fill(secret: DeepReadonly<Secret>, account: DeepReadonly<ServiceAccount>): Promise<void> {
    const { client, keyPem } = this.tokens();
    const { namespace = '', name: secretName = '' } = secret.metadata ?? {};
    const serviceAccount = { name: account.metadata?.name ?? '', uid: account.metadata?.uid ?? '' };
    const data: Record<string, string> = { ...secret.data };
    const rootCa = base64(this.config.rootCa);
    const isComplete = data['ca.crt'] === rootCa && isSet(data['namespace']) && isSet(data['token']);
    if (isComplete) return;
    data['ca.crt'] = rootCa;
    if (!isSet(data['namespace'])) data['namespace'] = base64(namespace);
    if (!isSet(data['token']))
      data['token'] = base64(await issueLegacyToken(keyPem, { namespace, serviceAccount, secretName }));
    const annotations = { ...secret.metadata?.annotations, [NAME]: serviceAccount.name, [UID]: serviceAccount.uid };
    await client.update(resources.secrets, { ...secret, metadata: { ...secret.metadata, annotations }, data });
  }

  /** Asks the API if the cache lacks the account: a Secret must not be deleted because it was seen first. */
  private async findAccount(
    key: ObjectKey,
    uid: string | undefined,
  ): Promise<DeepReadonly<ServiceAccount> | undefined> {
    const isWanted = (account: DeepReadonly<ServiceAccount> | undefined): boolean =>
      account !== undefined && (!isSet(uid) || account.metadata?.uid === uid);
    const cached = this.accounts.get(key.namespace, key.name);
    if (isWanted(cached)) return cached;
    const account = await ignoring(this.tokens().client.get(resources.serviceAccounts, key), 'NotFound');
    return isWanted(account) ? account : undefined;
  }

  private async dropReference(key: ObjectKey, secret: string): Promise<void> {
    const account = this.accounts.get(key.namespace, key.name);
    const secrets = account?.secrets?.filter(({ name }) => name !== secret);
    if (account === undefined || secrets?.length === account.secrets?.length) return;
    await this.tokens().client.update(resources.serviceAccounts, { ...account, secrets });
  }

  private tokens(): NonNullable<ResourceControllerConfig['tokens']> {
    if (this.config.tokens === undefined) throw new Error('there is no key to sign tokens with');
    return this.config.tokens;
  }
}

function accountOf({ metadata }: DeepReadonly<Secret>): string | undefined {
  const name = metadata?.annotations?.[NAME];
  return isSet(name) ? name : undefined;
}

function isSet(text: string | undefined): boolean {
  return text !== undefined && text !== '';
}

function base64(text: string): string {
  return Buffer.from(text, 'utf8').toString('base64');
}
