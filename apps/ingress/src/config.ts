import { hostAddresses, type Settings } from '#process';
import { type settings } from './settings';

export interface IngressPorts {
  readonly httpPort: number;
  readonly httpsPort: number;
}

/** `auto`: nginx, if one is installed that can do all that the built-in data plane can. */
export type DataPlaneChoice = 'auto' | 'nginx' | 'builtin';

export interface IngressConfig {
  /** Address to listen on. */
  readonly host: string;
  /** 0: any free port. */
  readonly httpPort: number;
  readonly httpsPort: number;
  /** Called with the actual ports before any request is served. */
  readonly onListening?: (ports: IngressPorts) => void;
  /** Where clients reach the ingress, for the status of Ingresses: IP addresses or names. */
  readonly addresses: readonly string[];
  /** Each Gateway gets an address of this network, all of which belong to this machine. Default: Gateways share `addresses`. */
  readonly gatewayNetwork?: string;
  /** Whether Ingresses may use Services of the type ExternalName, which can refer to servers outside of the cluster. */
  readonly usesExternalNames: boolean;
  /** False if pods are simulated: nothing is sent to their addresses, which may belong to other machines. */
  readonly reachesPods: boolean;
  /** Whether to check the pods of backends while the control plane is down. Default false. */
  readonly avoidsLostPods?: boolean;
  readonly dataPlane: DataPlaneChoice;
  /** How long current requests have to finish when it stops. */
  readonly drainMs: number;
}

export function ingressConfig(values: Settings<typeof settings>): IngressConfig {
  const { LISTEN_HOST: host, INGRESS_ADDRESSES: addresses = host === '127.0.0.1' ? [] : hostAddresses().slice(0, 1) } =
    values;
  const { INGRESS_GATEWAY_NETWORK: gatewayNetwork } = values;
  return {
    host,
    httpPort: values.HTTP_PORT,
    httpsPort: values.HTTPS_PORT,
    addresses: addresses.length > 0 ? addresses : [host],
    ...(gatewayNetwork === undefined ? {} : { gatewayNetwork }),
    usesExternalNames: values.INGRESS_EXTERNAL_NAMES,
    reachesPods: values.REACHES_PODS,
    avoidsLostPods: values.AVOIDS_LOST_PODS,
    dataPlane: values.INGRESS_DATA_PLANE,
    drainMs: values.DRAIN_TIMEOUT,
  };
}
