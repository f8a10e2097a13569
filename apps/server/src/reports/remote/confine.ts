import { resources } from '#api';
import { type ObjectClient } from '#client';
import { formatKey, UserError } from '#machinery';
import { type Action, type ActionOptions } from '#servers-api';
import { belongsTo, incarnationOf } from '#teams';
import { findVolume } from '../../volumes/objects/claims';
import { readClaimFacts } from '../../volumes/unclaimed/read-claim-facts';
import { claimTimeOf, findUnclaimedData } from '../../volumes/unclaimed/unclaimed-data';
import { isOwnData } from './views';

/**
 * An action runs with all rights, also for the member of a namespace.
 * @returns options with which it can reach only the data of that namespace
 * @throws UserError
 */
export async function confine(
  client: ObjectClient,
  { type, namespace, name, options }: Action,
): Promise<ActionOptions> {
  // The commands take the name of a released volume in place of a claim.
  if (await findVolume(client, name)) throw new UserError(`${name} is a volume; name its claim`);
  if (type !== 'volumes/undelete') return options;
  const home = await client.get(resources.namespaces, { namespace: '', name: namespace });
  const createdAt = home.metadata?.creationTimestamp ?? '';
  const claim = formatKey(namespace, name);
  const wanted = findUnclaimedData(await readClaimFacts(client)).filter((data) =>
    options.volume ? data.volume === options.volume : data.claim === claim,
  );
  const own = wanted.filter((data) => isOwnData(data, { namespace, since: Date.parse(createdAt) }));
  if (own.length === 1) return { ...options, volume: own[0]?.volume };
  if (own.length > 1) {
    const choices = own.map(
      ({ volume, kind, deletedAt }) =>
        `${volume} (${kind} data, ${deletedAt ? `deleted at ${deletedAt}` : 'kept from earlier, for example by volume migrate'})`,
    );
    throw new UserError(`several deleted claims had the name ${claim}; choose with --volume: ${choices.join(', ')}`);
  }
  const command = `nestor volume undelete ${claim}`;
  if (wanted.some((data) => data.claim === claim && belongsTo(incarnationOf(home), { time: claimTimeOf(data) })))
    throw new UserError(
      `the data of ${claim} is retained, but it is from before the namespace was restored, so only an administrator may bring it back, with: ${command}`,
    );
  // The same words whether or not older data exists, because that may be another team's.
  throw new UserError(
    `you may see no data of a deleted claim ${claim}. Data from before ${createdAt}, when this namespace was created or restored, is visible only to an administrator, who can try: ${command}`,
  );
}
