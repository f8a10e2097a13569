/** Delegated authentication and authorization of HTTPS requests. See README.md. */
export {
  type AccessLifetimes,
  type Action,
  DelegatedAccess,
  type DelegatedAccessOptions,
  extensionServerLifetimes,
  kubeletLifetimes,
} from './src/delegated-access';
