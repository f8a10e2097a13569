/** The TCP ports on which other machines reach a server. That of the API is `port` in `cluster.yaml`. */
export const serverPorts = {
  store: 2379,
  storePeers: 2380,
  nats: 4222,
  natsRoutes: 6222,
  supervisor: 9345,
  dns: 10_053,
  nodeAgent: 10_250,
  metricsApi: 10_260,
  logsApi: 10_261,
  dashboard: 10_262,
} as const;

/** The processes of a server in the order of their start, with the port of their health checks on 127.0.0.1. */
export const healthPorts = {
  store: 2381,
  nats: 8222,
  gateway: 10_251,
  controllers: 10_257,
  dns: 10_258,
  'node-agent': 10_248,
  ingress: 10_254,
  logs: 10_252,
  dashboard: 10_253,
} as const;

export type ProcessName = keyof typeof healthPorts;

export const storeUrl = (address: string): string => `https://${address}:${serverPorts.store}`;
export const peerUrl = (address: string): string => `https://${address}:${serverPorts.storePeers}`;
