import { Inject, Injectable } from '@nestjs/common';
import { type AuthenticationTokenRequest as TokenRequest, resources, schemaFor } from '#api';
import {
  badRequest,
  type Clock,
  conflict,
  field,
  type FieldError,
  formatKind,
  formatTime,
  invalid,
  kindOf,
} from '#machinery';
import { type BoundClaims, createTokenIssuer, type TokenIssuer } from '#pki';
import { AdmissionChain } from '../../admission/admission';
import { ServiceAccountKeys } from '../../auth/authn/service-account-keys';
import { type GatewayConfig } from '../../config';
import { decodeBody } from '../../core/codec/decode-body';
import { type ApiRequest } from '../../core/request/api-request';
import { type ApiResult } from '../../core/request/api-result';
import { parseWriteOptions } from '../../core/request/options';
import { type RequestInfo } from '../../core/request/request-info';
import { ResourceTable } from '../../core/resources/resource-table';
import { CLOCK, CONFIG } from '../../core/tokens';
import { admissionRequest } from '../../storage/registry/admission-request';
import { recordCreation } from '../../storage/registry/ownership';
import { Reader } from '../../storage/registry/reader';
import { ResourceHandlers } from '../resource-handlers';
import { type SubresourceHandler } from '../subresource-handler';

const defaultSeconds = 3600;
const minimumSeconds = 600;
const maximumSeconds = 2 ** 32;

const expected = {
  group: 'authentication.k8s.io',
  version: 'v1',
  kind: 'TokenRequest',
  schema: schemaFor('authentication.k8s.io', 'v1', 'TokenRequest'),
};

/** Handles `serviceaccounts/token`: issues a signed token, optionally bound to a pod, Secret or node (KEP-1205). */
@Injectable()
export class TokenHandler implements SubresourceHandler {
  private issuer: TokenIssuer | undefined;

  constructor(
    private readonly table: ResourceTable,
    private readonly reader: Reader,
    private readonly handlers: ResourceHandlers,
    private readonly admission: AdmissionChain,
    @Inject(CONFIG) private readonly config: GatewayConfig,
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly keys: ServiceAccountKeys,
  ) {}

  async create(request: ApiRequest, info: RequestInfo): Promise<ApiResult> {
    const accounts = this.table.require(resources.serviceAccounts);
    const bindable = {
      Pod: this.table.require(resources.pods),
      Secret: this.table.require(resources.secrets),
      Node: this.table.require(resources.nodes),
    };
    const options = parseWriteOptions(request.query, 'CreateOptions');
    const { context, warnings } = this.handlers.context(request, info, options, info.name);
    const body = (await decodeBody(request, expected, options.fieldValidation, context.warn)) as TokenRequest;
    const admitted = admissionRequest('CREATE', accounts, context, body, undefined);
    await this.admission.mutate(admitted);
    const account = (await this.reader.get(accounts, info.namespace, info.name, '')).object;
    const { name = '', namespace = '', uid = '' } = account.metadata ?? {};
    checkMetadata(body, name, namespace);
    const spec = (body.spec ??= {} as NonNullable<TokenRequest['spec']>);
    spec.expirationSeconds ??= defaultSeconds;
    await this.admission.validate(admitted);
    recordCreation(body, expected.schema, context.manager, 'token', this.clock.now());
    const expirationSeconds = spec.expirationSeconds ?? defaultSeconds;
    checkExpiration(expirationSeconds);
    const asked = spec.audiences ?? [];
    const wanted = asked.length === 0 ? this.config.serviceAccounts.audiences : asked;
    const reference = spec.boundObjectRef ?? undefined;
    let bound: BoundClaims = { namespace, serviceaccount: { name, uid } };
    if (reference !== undefined) {
      const gvk = kindOf(reference);
      const isBindable = gvk.group === '' && gvk.version === 'v1' && Object.hasOwn(bindable, gvk.kind);
      const served = isBindable ? bindable[gvk.kind as keyof typeof bindable] : undefined;
      if (served === undefined) throw badRequest(`cannot bind token to object of type ${formatKind(gvk)}`);
      const target = (await this.reader.get(served, gvk.kind === 'Node' ? '' : namespace, reference.name ?? '', ''))
        .object;
      const identity = { name: target.metadata?.name ?? '', uid: target.metadata?.uid ?? '' };
      if (reference.uid !== undefined && reference.uid !== '' && reference.uid !== identity.uid) {
        throw conflict(
          { group: '', resource: gvk.kind },
          reference.name ?? '',
          `the UID in the bound object reference (${reference.uid}) does not match the UID in record. The object might have been deleted and then recreated`,
        );
      }
      const findNode = async (node: string): Promise<string | undefined> =>
        (await this.reader.find(bindable.Node, '', node))?.object.metadata?.uid;
      bound = { ...bound, ...(await boundTo(gvk.kind, identity, target, findNode)) };
    }
    const { issuer } = this.config.serviceAccounts;
    this.issuer ??= createTokenIssuer({ issuer, keyPem: await this.keys.signingKey(), clock: this.clock });
    const issued = await this.issuer.issue({ bound, audiences: wanted, expirationSeconds });
    const object = {
      kind: 'TokenRequest',
      apiVersion: 'authentication.k8s.io/v1',
      metadata: {
        name,
        namespace,
        uid,
        creationTimestamp: formatTime(this.clock.now()),
        managedFields: body.metadata?.managedFields,
      },
      spec: { audiences: wanted, expirationSeconds, boundObjectRef: reference ?? null },
      status: { token: issued.token, expirationTimestamp: formatTime(issued.expiresAt * 1000) },
    };
    return { type: 'object', status: 201, object, warnings };
  }
}

/**
 * The claims of a token's bound object.
 * @param uidOfNode resolves to undefined if the node does not exist; the token then has its name only
 */
async function boundTo(
  kind: string,
  identity: { name: string; uid: string },
  target: object,
  uidOfNode: (name: string) => Promise<string | undefined>,
): Promise<Partial<Pick<BoundClaims, 'pod' | 'secret' | 'node'>>> {
  if (kind === 'Secret') return { secret: identity };
  if (kind === 'Node') return { node: identity };
  const nodeName = (target as { spec?: { nodeName?: string } }).spec?.nodeName ?? '';
  if (nodeName === '') return { pod: identity };
  const uid = await uidOfNode(nodeName);
  return { pod: identity, node: { name: nodeName, ...(uid === undefined ? {} : { uid }) } };
}

function checkMetadata(body: TokenRequest, name: string, namespace: string): void {
  const given = body.metadata ?? {};
  const errors: FieldError[] = [];
  if (given.name !== undefined && given.name !== '' && given.name !== name) {
    errors.push(field.invalid('metadata.name', given.name, 'must match the service account name if specified'));
  }
  if (given.namespace !== undefined && given.namespace !== '' && given.namespace !== namespace) {
    errors.push(
      field.invalid('metadata.namespace', given.namespace, 'must match the service account namespace if specified'),
    );
  }
  if (errors.length > 0) throw invalid({ group: 'authentication.k8s.io', kind: 'TokenRequest' }, name, errors);
}

function checkExpiration(seconds: number): void {
  const problem =
    seconds < minimumSeconds
      ? 'may not specify a duration less than 10 minutes'
      : seconds > maximumSeconds
        ? 'may not specify a duration larger than 2^32 seconds'
        : undefined;
  if (problem === undefined) return;
  throw invalid({ group: 'authentication.k8s.io', kind: 'TokenRequest' }, '', [
    field.invalid('spec.expirationSeconds', seconds, problem),
  ]);
}
