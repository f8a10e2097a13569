import { schemaFor, type ValidatingWebhook } from '#api';
import {
  ApiError,
  DecodeError,
  decodeValue,
  type DeepReadonly,
  encodeJson,
  goQuote,
  type JsonValue,
  type Schema,
  type StructSchema,
} from '#machinery';
import { type WebhookCaller, WebhookError } from '../../extensions/proxy/webhook-caller';

/** The response to a review. Fields that were null are absent. */
export interface ReviewResponse {
  readonly uid?: string;
  readonly allowed?: boolean;
  readonly status?: { readonly code?: number; readonly message?: string; readonly reason?: string };
  readonly patch?: string;
  readonly patchType?: string;
  readonly warnings?: readonly string[];
  readonly auditAnnotations?: Readonly<Record<string, string>>;
}

/** Upstream's limit for responses. */
const maximumBytes = 3 << 20;
const defaultSeconds = 10;

/** Sends AdmissionReviews to webhooks. */
export class WebhookClient {
  constructor(private readonly caller: WebhookCaller) {}

  /** @throws WebhookError */
  async review(
    { clientConfig, admissionReviewVersions, timeoutSeconds = defaultSeconds }: DeepReadonly<ValidatingWebhook>,
    request: { readonly uid: string },
  ): Promise<ReviewResponse> {
    const version = admissionReviewVersions.find((one) => one === 'v1' || one === 'v1beta1') ?? 'v1';
    const review = encodeJson({ kind: 'AdmissionReview', apiVersion: `admission.k8s.io/${version}`, request });
    const body = await this.caller.post(clientConfig, review, { timeoutSeconds, maximumBytes });
    return responseOf(body, version === 'v1' ? request.uid : undefined);
  }
}

/**
 * @param uid undefined for `v1beta1`, whose responses need neither it nor their kind nor the type of their patch
 * @throws WebhookError
 */
function responseOf(body: string, uid: string | undefined): ReviewResponse {
  let review: { kind?: unknown; apiVersion?: unknown; response?: JsonValue } | null;
  try {
    review = JSON.parse(body) as typeof review;
  } catch {
    throw new WebhookError(`expected webhook response of type AdmissionReview, got ${goQuote(body.slice(0, 100))}`);
  }
  const { kind = '', apiVersion = '', response } = review ?? {};
  if (uid !== undefined && (kind !== 'AdmissionReview' || apiVersion !== 'admission.k8s.io/v1')) {
    const wanted = 'admission.k8s.io/v1, Kind=AdmissionReview';
    throw new WebhookError(`expected webhook response of ${wanted}, got ${String(apiVersion)}, Kind=${String(kind)}`);
  }
  if (typeof response !== 'object' || response === null) throw new WebhookError('webhook response was absent');
  const decoded = decode(response);
  if (uid === undefined) return { ...decoded, patchType: 'JSONPatch' };
  if (decoded.uid !== uid) {
    throw new WebhookError(`expected response.uid=${goQuote(uid)}, got ${goQuote(decoded.uid ?? '')}`);
  }
  return decoded;
}

const text: Schema = { type: 'string' };
const responseSchema: StructSchema = {
  type: 'struct',
  name: 'AdmissionResponse',
  description: '',
  fields: Object.fromEntries(
    Object.entries<Schema>({
      uid: text,
      allowed: { type: 'boolean' },
      status: schemaFor('', 'v1', 'Status'),
      patch: text,
      patchType: text,
      warnings: { type: 'list', items: text },
      auditAnnotations: { type: 'map', values: text },
    }).map(([name, schema]) => [name, { schema, description: '' }]),
  ),
};

/** @throws WebhookError if a field has another type */
function decode(response: JsonValue): ReviewResponse {
  try {
    return decodeValue(response, responseSchema).value as ReviewResponse;
  } catch (error) {
    if (error instanceof DecodeError || error instanceof ApiError)
      throw new WebhookError(error.message, { cause: error });
    throw error;
  }
}
