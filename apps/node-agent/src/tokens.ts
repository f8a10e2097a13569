/** Injection tokens for what is not a class. Each node has its own values: see `NodeAgentDependencies`. */

/** `NodeConfig`. */
export const CONFIG = Symbol('config');
export const CLIENT = Symbol('client');
export const INFORMERS = Symbol('informers');
/** The container runtime, whose calls are counted in `KubeletMetrics`. */
export const RUNTIME = Symbol('runtime');
/** `ImageLogins`. */
export const IMAGE_LOGINS = Symbol('image logins');
export const BUS = Symbol('bus');
export const CLOCK = Symbol('clock');
export const RANDOM = Symbol('random');
/** Adds the node's name to each line. */
export const LOGGER = Symbol('logger');
export const REGISTRY = Symbol('registry');
export const RECORDER = Symbol('recorder');
export const NETWORK_HOOKS = Symbol('network hooks');
/** `HostInfo`. */
export const HOST = Symbol('host');
/** `() => ReplicaState`. */
export const READ_STATE = Symbol('read state');
