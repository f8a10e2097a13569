import { ApiError, formatQuantity, genericServerResponse, quantityOf } from '#machinery';

/** Upstream's quantities of thousandths have 64 bits. */
const maximum = 2 ** 63;

/** Thousandths are the precision of autoscalers. */
export function metricQuantity(value: number): string {
  const thousandths = Math.max(-maximum, Math.min(maximum, Math.round(value * 1000)));
  return formatQuantity(quantityOf(BigInt(thousandths), -3));
}

/** Without `details`, since clients replace the messages of errors that have some, but name no object. */
export function metricNotFound(metric: string, place: string): ApiError {
  const message = `the server could not find the metric ${metric} for ${place}`;
  const { details: _, ...status } = genericServerResponse(404).status;
  return new ApiError({ ...status, message });
}
