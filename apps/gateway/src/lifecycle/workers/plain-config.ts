import { type KeyPair, KeyPairHolder } from '#pki';
import { type GatewayConfig } from '../../config';

/** Key pairs that are renewed while a gateway runs. */
export interface Credentials {
  readonly serving: KeyPair;
  readonly agents?: KeyPair;
  readonly frontProxy?: KeyPair;
}

type Functions = 'tls' | 'groupsOf' | 'bus' | 'agents' | 'frontProxy' | 'workers' | 'shared';

/** A configuration without functions, which another process can receive. */
export interface PlainConfig {
  readonly options: Omit<GatewayConfig, Functions>;
  readonly caPems: { readonly clients: string; readonly agents?: string; readonly frontProxy?: string };
  readonly bus?: Omit<NonNullable<GatewayConfig['bus']>, 'actsAs'>;
  readonly credentials: Credentials;
}

/** The functions in a gateway's configuration. A message to a worker process cannot contain functions, so each worker creates them again. */
export interface Identities {
  readonly groupsOf: NonNullable<GatewayConfig['groupsOf']>;
  readonly actsAs: NonNullable<GatewayConfig['bus']>['actsAs'];
}

export function toPlainConfig(config: GatewayConfig): PlainConfig {
  const { tls, groupsOf: _groupsOf, bus, agents, frontProxy, workers: _workers, shared: _shared, ...options } = config;
  const { actsAs: _actsAs, ...plainBus } = bus ?? {};
  return {
    options,
    caPems: { clients: tls.clientCaPem, agents: agents?.().caPem, frontProxy: frontProxy?.caPem },
    ...(bus === undefined ? {} : { bus: plainBus as PlainConfig['bus'] }),
    credentials: credentialsOf(config),
  };
}

export function credentialsOf({ tls, agents, frontProxy }: GatewayConfig): Credentials {
  return {
    serving: plainPair(tls),
    ...(agents === undefined ? {} : { agents: plainPair(agents()) }),
    ...(frontProxy === undefined ? {} : { frontProxy: plainPair(frontProxy.keyPair()) }),
  };
}

function plainPair({ certificatePem, keyPem }: KeyPair): KeyPair {
  return { certificatePem, keyPem };
}

/** The configuration that a worker has received. `renew` replaces its certificates and keys while the gateway runs. */
export class ReceivedConfig {
  private readonly holders = new Map<string, KeyPairHolder>();

  constructor(
    private readonly plain: PlainConfig,
    private readonly identities: Identities,
  ) {
    for (const [name, pair] of Object.entries(plain.credentials))
      this.holders.set(name, new KeyPairHolder(pair as KeyPair));
  }

  renew(credentials: Credentials): void {
    for (const [name, pair] of Object.entries(credentials)) this.holders.get(name)?.replace(pair as KeyPair);
  }

  gatewayConfig(): GatewayConfig {
    const { options, caPems, bus } = this.plain;
    const { groupsOf, actsAs } = this.identities;
    const serving = this.holders.get('serving')!.pair;
    const agents = this.holders.get('agents')?.pair;
    const frontProxy = this.holders.get('frontProxy')?.pair;
    return {
      ...options,
      tls: { ...serving, clientCaPem: caPems.clients },
      groupsOf,
      ...(bus === undefined ? {} : { bus: { ...bus, actsAs } }),
      ...(agents === undefined ? {} : { agents: () => ({ ...agents, caPem: caPems.agents ?? '' }) }),
      ...(frontProxy === undefined
        ? {}
        : { frontProxy: { caPem: caPems.frontProxy ?? '', keyPair: () => frontProxy } }),
    };
  }
}
