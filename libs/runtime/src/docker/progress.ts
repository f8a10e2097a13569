interface Progress {
  readonly errorDetail?: { readonly message?: string };
  /** Deprecated since API 1.4. */
  readonly error?: string;
}

/** Throws if a line of the progress of a pull or load reports a failure, which the response's status does not. */
export function checkProgress(line: string): void {
  if (line.trim() === '') return;
  const { errorDetail, error } = JSON.parse(line) as Progress;
  if (errorDetail !== undefined || error !== undefined) throw new Error(errorDetail?.message ?? error ?? line);
}
