/** What counts for a ResourceQuota, for the gateway that enforces quotas and the controller that reports their use. */
export {
  type Charge,
  chargeQuota,
  exceededLimits,
  isCounted,
  isReleased,
  totalUsage,
  tracksResource,
} from './src/quota';
export { type QuotaContext } from './src/evaluator';
export { type LimitedResource, uncoveredUsage } from './src/limited';
