import type { StatusCause, StatusDetails } from '#api';

/** The API server's description of an error. */
export interface Status {
  kind: 'Status';
  apiVersion?: string;
  status?: 'Success' | 'Failure';
  message?: string;
  reason?: string;
  code?: number;
  details?: StatusDetails;
}

/** A request that the API server refused, or that did not reach it: then `code` is 0. */
export class ApiError extends Error {
  override readonly name = 'ApiError';

  constructor(readonly status: Status) {
    super(status.message ?? status.reason ?? `HTTP ${status.code ?? 0}`);
  }

  get code(): number {
    return this.status.code ?? 0;
  }

  get reason(): string {
    return this.status.reason ?? '';
  }

  get causes(): readonly StatusCause[] {
    return this.status.details?.causes ?? [];
  }

  /** Whether the history since a resourceVersion, or a continue token, is no longer available. */
  get isExpired(): boolean {
    return this.code === 410 || this.reason === 'Expired' || this.reason === 'Gone';
  }
}

export function isStatus(value: unknown): value is Status {
  return typeof value === 'object' && value !== null && (value as Status).kind === 'Status';
}

/** The error that a response describes. Proxies on the way may respond with text or markup instead of a Status. */
export function errorOf(code: number, body: string): ApiError {
  try {
    const value: unknown = JSON.parse(body);
    if (isStatus(value)) return new ApiError({ ...value, code: value.code ?? code });
  } catch {
    // Not JSON.
  }
  const text = body.trim();
  return new ApiError({ kind: 'Status', code, message: text === '' ? `HTTP ${code}` : text.slice(0, 1000) });
}

export function connectionError(error: unknown): ApiError {
  return new ApiError({
    kind: 'Status',
    code: 0,
    reason: 'ConnectionFailed',
    message: error instanceof Error ? error.message : String(error),
  });
}
