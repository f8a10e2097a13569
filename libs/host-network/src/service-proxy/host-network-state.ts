export interface HostNetworkState {
  /** Whether bridged packets pass the firewall (`bridge-nf-call-iptables`), so that the addresses of their responses are translated back. */
  readonly filtersBridges: boolean;
  /** False if the pods' bridge does not exist yet: `prepare` has to be called again soon. Default true. */
  readonly isComplete?: boolean;
  /** Whether the proxy's nftables table exists. */
  readonly hasTable: boolean;
}
