import { wiring } from '#process';

/** Settings from the environment. */
export const settings = wiring({
  LISTEN_ADDRESS: { kind: 'address', default: '0.0.0.0:6443', help: 'address on which clients connect' },
  BACKENDS: { kind: 'addresses', help: 'the gateways as host:port; names are resolved for every connection' },
  CHECK_INTERVAL: { kind: 'duration', default: '1s', help: "time between checks of a gateway's /readyz" },
  CHECK_TIMEOUT: {
    kind: 'duration',
    default: '3s',
    help: 'time after which a check without a response counts as failed',
  },
  CONNECT_TIMEOUT: {
    kind: 'duration',
    default: '2s',
    help: 'time after which a connection attempt is abandoned and the next gateway tried',
  },
});
