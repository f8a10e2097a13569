import { randomUUID } from 'node:crypto';
import { type WebhookConversion } from '#api';
import { validateAnnotations } from '#kinds';
import {
  aggregate,
  type ApiError,
  type DeepReadonly,
  encodeJson,
  FieldPath,
  formatFieldError,
  goQuote,
  isObject,
  type JsonObject,
  JsonSyntaxError,
  type JsonValue,
  jsonEquals,
  type KubernetesObject,
  parseJson,
  unknownError,
  validateLabels,
  withValidationBudget,
} from '#machinery';
import { SimulatedWebhookError, type WebhookCaller, WebhookError } from '../proxy/webhook-caller';

/** Objects of one ConversionReview. Upstream sends lists as a whole; limits keep a long one from exhausting the webhook's memory. */
const maximumObjects = 500;
const maximumRequestBytes = 1 << 20;
const limits = { timeoutSeconds: 30, maximumBytes: 16 << 20 };
const reviewVersions = ['v1', 'v1beta1'];

type Convertible = DeepReadonly<KubernetesObject>;

/** Converts custom resources between versions with the webhook of their CRD: `ConversionReview`. */
export class ConversionWebhook {
  constructor(
    private readonly config: DeepReadonly<WebhookConversion>,
    private readonly caller: WebhookCaller,
  ) {}

  /**
   * @param objects of one kind, in other versions than the wanted one
   * @returns new objects in the same order. Of the metadata, the webhook only changes labels and annotations
   * @throws ApiError 500 with upstream's text
   */
  async convert(objects: readonly Convertible[], apiVersion: string): Promise<readonly JsonObject[]> {
    const results: JsonObject[] = [];
    let batch: { readonly object: Convertible; readonly text: string }[] = [];
    let bytes = 0;
    const send = async (): Promise<void> => {
      if (batch.length > 0) results.push(...(await this.review(batch, apiVersion)));
      batch = [];
      bytes = 0;
    };
    for (const object of objects) {
      const text = encodeJson(withoutRevision(object));
      if (batch.length === maximumObjects || bytes + text.length > maximumRequestBytes) await send();
      batch.push({ object, text });
      bytes += text.length;
    }
    await send();
    return results;
  }

  private async review(
    batch: readonly { readonly object: Convertible; readonly text: string }[],
    apiVersion: string,
  ): Promise<readonly JsonObject[]> {
    const [first] = batch;
    const subject = `conversion webhook for ${first?.object.apiVersion}, Kind=${first?.object.kind}`;
    const { clientConfig = {}, conversionReviewVersions } = this.config;
    const version = conversionReviewVersions.find((one) => reviewVersions.includes(one));
    if (version === undefined) throw unknownError('no supported conversion review versions');
    const uid = randomUUID();
    const request = `{"uid":"${uid}","desiredAPIVersion":"${apiVersion}","objects":[${batch.map(({ text }) => text).join()}]}`;
    const review = `{"kind":"ConversionReview","apiVersion":"apiextensions.k8s.io/${version}","request":${request}}`;
    let converted: readonly JsonValue[];
    try {
      converted = convertedObjects(await this.caller.post(clientConfig, review, limits), version, uid);
    } catch (error) {
      if (!(error instanceof WebhookError)) throw error;
      // As without a webhook, so that projects can be installed on simulated nodes.
      if (error instanceof SimulatedWebhookError)
        return batch.map(({ object }) => ({ ...object, apiVersion }) as unknown as JsonObject);
      throw unknownError(`${subject} failed: ${error.message}`);
    }
    if (converted.length !== batch.length) {
      throw unknownError(`${subject} returned ${converted.length} objects, expected ${batch.length}`);
    }
    return batch.map(({ object }, index) => accept(object, converted[index] ?? null, { apiVersion, subject, index }));
  }
}

function withoutRevision({ metadata = {}, ...rest }: Convertible): object {
  const { resourceVersion: _dropped, ...own } = metadata;
  return { ...rest, metadata: own };
}

/** @throws WebhookError */
function convertedObjects(text: string, version: string, uid: string): readonly JsonValue[] {
  let review: JsonValue;
  try {
    review = parseJson(text).value;
  } catch (error) {
    if (!(error instanceof JsonSyntaxError)) throw error;
    throw new WebhookError(`couldn't get version/kind; json parse error: ${error.message}`, { cause: error });
  }
  const { kind = '', apiVersion = '', response = null } = isObject(review) ? review : {};
  const wanted = `apiextensions.k8s.io/${version}`;
  if (kind !== 'ConversionReview' || apiVersion !== wanted) {
    const given = `${textOf(apiVersion)}, Kind=${textOf(kind)}`;
    throw new WebhookError(`expected webhook response of ${wanted}, Kind=ConversionReview, got ${given}`);
  }
  if (!isObject(response)) throw new WebhookError('no response provided');
  const { uid: given = '', result, convertedObjects: converted } = response;
  if (version === 'v1' && given !== uid) {
    throw new WebhookError(`expected response.uid=${goQuote(uid)}, got ${goQuote(textOf(given))}`);
  }
  const { status = '', message = '' } = isObject(result) ? result : {};
  if (status !== 'Success') {
    throw new WebhookError(textOf(message) || `response.result.status was '${textOf(status)}', not 'Success'`);
  }
  return Array.isArray(converted) ? converted : [];
}

/** A field of the webhook's response, which may have any type. */
function textOf(value: unknown): string {
  return typeof value === 'string' ? value : '';
}

interface Place {
  readonly apiVersion: string;
  /** How error messages begin. */
  readonly subject: string;
  readonly index: number;
}

/** Checks a converted object, and restores its metadata except for labels and annotations. @throws ApiError */
function accept(original: Convertible, converted: JsonValue, { apiVersion, subject, index }: Place): JsonObject {
  const refuse = (text: string): ApiError => unknownError(`${subject} returned ${text}`);
  if (!isObject(converted)) throw refuse(`invalid object at index ${index}: Object 'Kind' is missing`);
  if (converted.apiVersion !== apiVersion) {
    const text = `expected ${apiVersion}, received ${textOf(converted.apiVersion)}`;
    throw refuse(`invalid object at index ${index}: invalid groupVersion (${text})`);
  }
  if (converted.kind !== original.kind) {
    const text = `expected ${original.kind}, received ${textOf(converted.kind)}`;
    throw refuse(`invalid object at index ${index}: invalid kind (${text})`);
  }
  const given = isObject(converted.metadata) ? converted.metadata : {};
  const meta = (original.metadata ?? {}) as Readonly<Record<string, unknown>>;
  for (const [name, shown] of identity) {
    const [before, after] = [textOf(meta[name]), textOf(given[name])];
    if (before !== after) throw refuse(`invalid object: must have the same ${shown}: ${before} != ${after}`);
  }
  if (!isObject(converted.metadata)) throw refuse('invalid metadata: missing metadata in converted object');
  const { labels: _labels, annotations: _annotations, ...kept } = meta;
  const metadata: Record<string, unknown> = kept;
  for (const name of ['labels', 'annotations'] as const) {
    const value = given[name] ?? null;
    if (value === null) continue;
    const problem = problemOf(name, value, meta[name]);
    if (problem !== undefined) throw refuse(`invalid metadata: ${problem}`);
    metadata[name] = value;
  }
  return { ...converted, metadata: metadata as JsonObject };
}

const identity = [
  ['name', 'name'],
  ['namespace', 'namespace'],
  ['uid', 'UID'],
] as const;

function problemOf(name: 'labels' | 'annotations', value: JsonValue, before: unknown): string | undefined {
  if (!isObject(value)) return `invalid metadata.${name} of type ${typeof value} in converted object`;
  const wrong = Object.entries(value).find(([, text]) => typeof text !== 'string');
  if (wrong !== undefined) {
    return `metadata.${name}[${wrong[0]}] must be a string, but is ${typeof wrong[1]} in converted object`;
  }
  if (jsonEquals(value, before)) return undefined;
  const texts = value as Readonly<Record<string, string>>;
  const validate = name === 'labels' ? validateLabels : validateAnnotations;
  const errors = withValidationBudget(() => validate(texts, FieldPath.of('metadata', name)));
  return errors.length === 0 ? undefined : aggregate(errors.slice(0, 100).map(formatFieldError));
}
