/** Loaded with the first NetworkPolicy. Clusters without one only have `network-policies.ts`. */
export { PolicyEnforcer } from './policy-enforcer';
