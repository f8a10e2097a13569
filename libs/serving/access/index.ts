/** Delegated authentication and authorization of HTTPS requests. See README.md. */
export { type Action, DelegatedAccess, kubeletLifetimes } from './src/delegated-access';
