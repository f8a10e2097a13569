import { createHash } from 'node:crypto';
import {
  encodeOpenApiV2,
  mergeOpenApiV2,
  type OpenApiObject,
  openApiV2Document,
  openApiV3Document,
  openApiV3Index,
  type ResourceDefinition,
  type OpenApiV3Index,
} from '#api';
import { encodeJson, genericServerResponse } from '#machinery';
import { type Aggregator } from '../../extensions/aggregation/aggregator';
import { indexEntries, type RemoteDocument } from '../../extensions/aggregation/remote-documents';
import { customDefinitions, schemaDigests } from '../../extensions/custom-resources/openapi-definitions';
import { acceptClauses } from '../../core/request/accept';
import { type ApiRequest } from '../../core/request/api-request';
import { type ApiResult, type RawResult } from '../../core/request/api-result';
import { withoutTrailingSlashes } from '../../core/request/request-info';
import { type PathRoute } from '../../core/request/path-route';
import { type ResourceTable } from '../../core/resources/resource-table';
import { serverVersion } from './version';

/** RFC 6838 allows no `@` in media types, so upstream's responses have the second type, whichever was requested. */
const protobuf = 'application/com.github.proto-openapi.spec.v2.v1.0+protobuf';
const protobufTypes = ['application/com.github.proto-openapi.spec.v2@v1.0+protobuf', protobuf];
const json = 'application/json';
const indexType = 'text/plain; charset=utf-8';
const jsonTypes = [json, 'application/*', '*/*'];
/** For clients that accept no available format. As from kube-apiserver, the response has no body. */
const notAcceptable: RawResult = { type: 'raw', status: 406, headers: {}, body: Buffer.alloc(0) };

type RemoteOpenApi = Pick<Aggregator, 'handle' | 'openApiV2' | 'openApiV3'>;

/**
 * Serves `/openapi/v2` and `/openapi/v3`, which kubectl uses for validation and `explain`. Documents are encoded on
 * first use.
 */
export function openApiRoute(table: ResourceTable, remote: RemoteOpenApi): PathRoute {
  const kept = new Map<string, RawResult>();
  let merged: readonly RemoteDocument[] = [];
  let described: readonly ResourceDefinition[] = [];
  const keep = (path: string, contentType: string, make: () => object | undefined): RawResult | undefined => {
    const key = `${contentType} ${path}`;
    let response = kept.get(key);
    if (response === undefined) {
      const document = make();
      if (document === undefined) return undefined;
      response = tagged(contentType, Buffer.isBuffer(document) ? document : Buffer.from(encodeJson(document)));
      kept.set(key, response);
    }
    return response;
  };
  const serve = async (request: ApiRequest): Promise<ApiResult | undefined> => {
    const path = withoutTrailingSlashes(request.path);
    if (path !== '/openapi/v2' && path !== '/openapi/v3' && !path.startsWith('/openapi/v3/')) return undefined;
    if (request.method !== 'GET' && request.method !== 'HEAD') throw genericServerResponse(405);
    if (described !== table.definitions) kept.clear();
    described = table.definitions;
    if (path === '/openapi/v3') {
      const own = keep(path, indexType, () => openApiV3Index(table.definitions, schemaDigests(table.all)));
      const others = indexEntries(await remote.openApiV3.read());
      if (own === undefined || Object.keys(others).length === 0) return own;
      const { paths } = JSON.parse(own.body.toString('utf8')) as OpenApiV3Index;
      return tagged(indexType, Buffer.from(JSON.stringify({ paths: { ...others, ...paths } })));
    }
    const accept = request.header('accept');
    if (path === '/openapi/v2') {
      const others = await remote.openApiV2.read();
      if (others !== merged) kept.clear();
      merged = others;
      const document = (added: readonly RemoteDocument[]): OpenApiObject =>
        added.reduce(
          (whole, { content, prefix }) => mergeOpenApiV2(whole, content, prefix),
          openApiV2Document(table.definitions, serverVersion.gitVersion, customDefinitions(table.all, 'v2')),
        );
      const type = preferredType(accept, [...jsonTypes, ...protobufTypes]);
      if (type === undefined) return notAcceptable;
      return protobufTypes.includes(type)
        ? keep(path, protobuf, () => encodeOpenApiV2(document(others.filter(isEncodable))))
        : keep(path, json, () => document(others));
    }
    const forwarded = remote.handle(request, path.slice('/openapi/v3'.length));
    if (forwarded !== undefined) return forwarded;
    if (preferredType(accept, jsonTypes) === undefined) return notAcceptable;
    const name = path.slice('/openapi/v3/'.length);
    return keep(path, json, () => {
      const resources = table.all.filter(({ apiVersion }) => name === `apis/${apiVersion}`);
      return openApiV3Document(table.definitions, name, serverVersion.gitVersion, customDefinitions(resources, 'v3'));
    });
  };
  return async (request) => {
    const result = await serve(request);
    return result?.type === 'raw' ? unlessKnown(result, request.header('if-none-match')) : result;
  };
}

/** A document with an entity tag, so that clients can keep it until it changes. */
function tagged(contentType: string, body: Buffer): RawResult {
  const etag = `"${createHash('sha512').update(body).digest('hex').toUpperCase()}"`;
  return { type: 'raw', status: 200, headers: { 'content-type': contentType, etag, vary: 'Accept' }, body };
}

/** 304 without a body if the client has the current document (RFC 9110, section 13.1.2). */
function unlessKnown(result: RawResult, ifNoneMatch: string | undefined): RawResult {
  const { etag, vary } = result.headers;
  const known = (ifNoneMatch ?? '').split(',').map((tag) => tag.trim().replace(/^W\//, ''));
  if (etag === undefined || vary === undefined || !(known.includes(etag) || known.includes('*'))) return result;
  return { type: 'raw', status: 304, headers: { etag, vary }, body: Buffer.alloc(0) };
}

/**
 * Whether a document can be encoded as Protobuf. Others are omitted, so that one server cannot break the whole document.
 * Clients accept objects without a schema.
 */
function isEncodable({ content, prefix }: RemoteDocument): boolean {
  try {
    encodeOpenApiV2(mergeOpenApiV2({}, content, prefix));
    return true;
  } catch {
    return false;
  }
}

/** client-go accepts Protobuf only. Other clients may list both types, in any order. */
function preferredType(accept: string | undefined, offered: readonly string[]): string | undefined {
  if (accept === undefined || accept === '') return json;
  return acceptClauses(accept).find(({ type }) => offered.includes(type))?.type;
}
