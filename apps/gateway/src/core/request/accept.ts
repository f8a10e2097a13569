import { ApiError, genericServerResponse, notAcceptable } from '#machinery';
import { knownMediaTypes, protobufMediaType } from './media-types';

/** The requested encoding, and whether the object is transformed. */
export interface Representation {
  readonly encoding: Encoding;
  readonly as: '' | 'Table' | 'PartialObjectMetadata' | 'PartialObjectMetadataList';
  /** Version of `meta.k8s.io` for transformed objects. */
  readonly version: 'v1' | 'v1beta1';
  /**
   * Nestor's parameter `drop=metadata.annotations`, for tables and metadata in JSON. The dashboard uses it, because `kubectl apply` repeats the values of a
   * Secret in an annotation.
   */
  readonly dropsAnnotations?: true;
}

type Encoding = 'json' | 'yaml' | 'protobuf';

/**
 * What a client can ask for: objects of a built-in kind or of a custom resource, which have no Protobuf message, or other documents
 * such as errors, which cannot be transformed.
 */
export type Offer = 'built-in' | 'custom' | 'document';

/** The media types that an endpoint offers. `resource` is undefined for endpoints that do not return objects, such as discovery. */
export function offerOf(resource: { readonly isCustom: boolean } | undefined): Offer {
  return resource === undefined ? 'document' : resource.isCustom ? 'custom' : 'built-in';
}

interface Clause {
  readonly type: string;
  readonly parameters: ReadonlyMap<string, string>;
  readonly quality: number;
}

const json: Representation = { encoding: 'json', as: '', version: 'v1' };
const cache = new Map<string, readonly Clause[]>();
const cacheLimit = 500;
/** Sorting takes quadratic time, so later clauses are not considered. */
const maximumClauses = 100;
/** Longer headers are not remembered. A client could otherwise fill the memory with them. */
const maximumRememberedLength = 1024;

function remember<T>(known: Map<string, T>, header: string, value: T): void {
  if (known.size < cacheLimit && header.length <= maximumRememberedLength) known.set(header, value);
}

/** The clauses of an Accept header, in the order in which upstream considers them. */
export function acceptClauses(header: string): readonly Clause[] {
  let clauses = cache.get(header);
  if (clauses === undefined) {
    clauses = sortClauses(
      header
        .split(',', maximumClauses)
        .map(parseClause)
        .filter((clause) => clause.type !== ''),
    );
    remember(cache, header, clauses);
  }
  return clauses;
}

/**
 * Sorts like upstream: the comparison is not transitive (a wildcard comes after other types whatever their qualities are), so the
 * result depends on the algorithm.
 */
function sortClauses(clauses: Clause[]): Clause[] {
  for (let index = 1; index < clauses.length; index++) {
    for (let position = index; position > 0; position--) {
      const [before, after] = [clauses[position - 1], clauses[position]];
      if (before === undefined || after === undefined || !precedes(after, before)) break;
      [clauses[position - 1], clauses[position]] = [after, before];
    }
  }
  return clauses;
}

function precedes(a: Clause, b: Clause): boolean {
  if (a.quality > b.quality) return true;
  return (!a.type.startsWith('*') && b.type.startsWith('*')) || (!a.type.endsWith('/*') && b.type.endsWith('/*'));
}

function parseClause(text: string): Clause {
  const [type = '', ...rest] = text.split(';', maximumClauses).map((part) => part.trim());
  const parameters = new Map<string, string>();
  for (const part of rest) {
    const equals = part.indexOf('=');
    if (equals > 0) parameters.set(part.slice(0, equals).trim().toLowerCase(), part.slice(equals + 1).trim());
  }
  const quality = Number(parameters.get('q') ?? '1');
  return { type, parameters, quality: Number.isFinite(quality) ? quality : 0 };
}

/** The result of a negotiation. */
interface Negotiated {
  /** Undefined if the server can satisfy no clause. */
  readonly form: Representation | undefined;
  /** Whether the header has a media type that upstream's router knows. */
  readonly isKnown: boolean;
}

/** Most clients send the same header with each request. */
const negotiated: Readonly<Record<Offer, Map<string, Negotiated>>> = {
  'built-in': new Map(),
  custom: new Map(),
  document: new Map(),
};

function negotiateOnce(header = '', offer: Offer): Negotiated {
  const known = negotiated[offer].get(header);
  if (known !== undefined) return known;
  const isKnown = header === '' || acceptClauses(header).some(({ type }) => isKnownType(type));
  const made = { form: header === '' ? json : chooseForm(header, offer), isKnown };
  remember(negotiated[offer], header, made);
  return made;
}

/** Chooses the first clause that the server can satisfy. Returns undefined if there is none, which means 406. */
export function negotiate(header: string | undefined, offer: Offer): Representation | undefined {
  return negotiateOnce(header, offer).form;
}

function chooseForm(header: string, offer: Offer): Representation | undefined {
  for (const { type, parameters } of acceptClauses(header)) {
    for (const encoding of encodings.get(type) ?? []) {
      const form = formOf(encoding, parameters, offer);
      if (form !== undefined) return form;
    }
  }
  return undefined;
}

function formOf(encoding: Encoding, parameters: Clause['parameters'], offer: Offer): Representation | undefined {
  const [as, group, version] = ['as', 'g', 'v'].map((name) => parameters.get(name));
  const serverVersion = parameters.get('sv') ?? '';
  if (!['', 'watch'].includes(parameters.get('stream') ?? '')) return undefined;
  if (serverVersion !== '' && (offer === 'document' || serverVersion !== 'v1')) return undefined;
  if (as === undefined && group === undefined && version === undefined) {
    return offer === 'custom' && encoding === 'protobuf' ? undefined : { ...json, encoding };
  }
  if (offer === 'document' || group !== 'meta.k8s.io' || (version !== 'v1' && version !== 'v1beta1')) return undefined;
  // Tables have no Protobuf message.
  const isTransformed = as === 'PartialObjectMetadata' || as === 'PartialObjectMetadataList';
  if (!isTransformed && (as !== 'Table' || encoding === 'protobuf')) return undefined;
  return {
    encoding,
    as,
    version,
    ...(parameters.get('drop') === 'metadata.annotations' && { dropsAnnotations: true }),
  };
}

/** The aggregated discovery document that the client prefers to the legacy one. */
export function aggregatedDiscoveryEncoding(header = ''): 'json' | 'protobuf' | undefined {
  for (const { type, parameters } of acceptClauses(header)) {
    const [as, group, version] = ['as', 'g', 'v'].map((name) => parameters.get(name));
    const isAggregated = as === 'APIGroupDiscoveryList' && group === 'apidiscovery.k8s.io' && version === 'v2';
    for (const encoding of encodings.get(type) ?? []) {
      if (isAggregated && encoding !== 'yaml') return encoding;
      if (formOf(encoding, parameters, 'document') !== undefined) return undefined;
    }
  }
  return undefined;
}

/** Negotiates the representation. @throws NotAcceptable */
export function representation(header: string | undefined, offer: Offer): Representation {
  const { form, isKnown } = negotiateOnce(header, offer);
  // Upstream's router, which custom resources bypass, looks at the media types before their parameters. It knows no `application/*`.
  if (!isKnown && (offer === 'built-in' || (offer === 'document' && form === undefined))) throw noRepresentation();
  if (form === undefined) throw notAcceptable(knownMediaTypes);
  return form;
}

/** Negotiates the representation of a watch, which YAML does not have. @throws NotAcceptable */
export function watchRepresentation(header: string | undefined, offer: Offer): Representation {
  const form = representation(header, offer);
  if (form.encoding !== 'yaml') return form;
  throw notAcceptable(['application/json', protobufMediaType].map((type) => `${type};stream=watch`));
}

function isKnownType(type: string): boolean {
  return type === '*/*' || knownMediaTypes.includes(type);
}

/** For endpoints that only have JSON. @throws NotAcceptable */
export function requireJson(header = ''): void {
  const accepts = header === '' || acceptClauses(header).some(({ type }) => ['*/*', 'application/json'].includes(type));
  if (!accepts) throw noRepresentation(['application/json']);
}

/** 406 with the text of upstream's router, which rejects unknown media types before it looks at their parameters. */
export function noRepresentation(available: readonly string[] = knownMediaTypes): ApiError {
  const { status } = genericServerResponse(406);
  const message = `406: Not Acceptable\n\nAvailable representations: ${available.join(', ')}`;
  return new ApiError({ ...status, message });
}

const all: readonly Encoding[] = ['json', 'yaml', 'protobuf'];
const encodings: ReadonlyMap<string, readonly Encoding[]> = new Map([
  ['application/json', ['json']],
  ['application/yaml', ['yaml']],
  [protobufMediaType, ['protobuf']],
  ['application/*', all],
  ['*/*', all],
]);
