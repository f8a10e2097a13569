import { Injectable } from '@nestjs/common';
import {
  busCredentialsPath,
  type BusMessage,
  busObjectsPath,
  defaultExpirationSeconds,
  isNatsUserKey,
  type SubscriberGrant,
  type SubscriberRequest,
} from '#bus';
import { badRequest, genericServerResponse, isDns1123Label, isStringList, systemClock } from '#machinery';
import { SubscriberTokens } from '#pki';
import { anonymous } from '../../auth/authn/authenticator';
import { attributesOf } from '../../auth/authz/attributes';
import { forbiddenBy } from '../../auth/authz/forbidden';
import { type ApiRequest } from '../../core/request/api-request';
import { type ApiResult, jsonResult } from '../../core/request/api-result';
import { infoOf } from '../../core/request/request-info';
import { readCredentialsRequest } from './credentials-request';
import { EventHistory } from './event-history';
import { PublicSubjects } from './public-subjects';

const allSubjects = 'nestor.event.>';
const longestLifetimeSeconds = 24 * 3600;
const maximumSubjects = 256;

/** The HTTP routes of the public bus. Everybody may call them, so each one authorizes its subjects itself. */
@Injectable()
export class SubscriberRoutes {
  constructor(
    private readonly subjects: PublicSubjects,
    private readonly history: EventHistory,
    private readonly tokens: SubscriberTokens,
  ) {}

  async handle(request: ApiRequest): Promise<ApiResult> {
    const { path, method, query, user } = request;
    // Refuse anonymous users first, because the errors about unknown subjects reveal which CRDs exist.
    if (user.name === anonymous.name) throw forbiddenBy(attributesOf(user, infoOf(request), query), '');
    if (method !== (path === busCredentialsPath ? 'POST' : 'GET')) throw genericServerResponse(405);
    if (path === busCredentialsPath) return jsonResult(201, await this.grant(request));
    const resource = this.subjects.require(user, query.get('subject') ?? '');
    if (path === busObjectsPath) {
      const namespace = query.get('namespace') ?? '';
      if (namespace !== '' && isDns1123Label(namespace).length > 0) throw badRequest('namespace: not a valid name');
      const at = query.has('at') ? parseRevision(query, 'at') : undefined;
      return jsonResult(
        200,
        await this.history.listPage(resource, { namespace, at, continueToken: query.get('continue') ?? '' }),
      );
    }
    const { prev, rev, events } = await this.history.replay(resource, parseRevision(query, 'after'));
    return jsonResult(200, { prev, rev, events } satisfies BusMessage);
  }

  private async grant(request: ApiRequest): Promise<SubscriberGrant> {
    const { user } = request;
    const { publicKey, subjects, expirationSeconds } = validate(await readCredentialsRequest(request));
    const allowed = (subjects ?? [allSubjects]).flatMap((pattern) => this.subjects.requireAllowed(user, pattern));
    // Uses the system clock instead of the injected one. The test kit advances that one by hours, which would expire the token.
    const expiresAt = (Math.ceil(systemClock.now() / 1000) + (expirationSeconds ?? defaultExpirationSeconds)) * 1000;
    const token = await this.tokens.issue({ user: user.name, groups: user.groups, publicKey, subjects, expiresAt });
    return { token, expiresAt, subjects: [...new Set(allowed)].sort() };
  }
}

function parseRevision(query: URLSearchParams, name: string): number {
  const text = query.get(name) ?? '';
  if (!/^[1-9]\d{0,14}$/.test(text)) throw badRequest(`${name}: must be a revision`);
  return Number(text);
}

function validate(body: { readonly publicKey: string } & Record<string, unknown>): SubscriberRequest {
  const { publicKey, subjects, expirationSeconds, ...unknown } = body;
  const [unknownField] = Object.keys(unknown);
  if (unknownField !== undefined) throw badRequest(`unknown field ${JSON.stringify(unknownField)}`);
  if (!isNatsUserKey(publicKey)) throw badRequest('publicKey: not the public key of a NATS user');
  if (subjects !== undefined && !(isStringList(subjects) && isBetween(subjects.length, 1, maximumSubjects)))
    throw badRequest(`subjects: must be a list of 1 to ${maximumSubjects} subjects`);
  if (expirationSeconds !== undefined && !isBetween(expirationSeconds, 1, longestLifetimeSeconds))
    throw badRequest(`expirationSeconds: must be a whole number from 1 to ${longestLifetimeSeconds}, which is a day`);
  return { publicKey, subjects, expirationSeconds };
}

function isBetween(value: unknown, minimum: number, maximum: number): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= minimum && value <= maximum;
}
