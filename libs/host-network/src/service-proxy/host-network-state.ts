export interface HostNetworkState {
  /** Whether bridged packets pass the firewall (`bridge-nf-call-iptables`), so that the addresses of their responses are translated back. */
  readonly filtersBridges: boolean;
  /** False if the pods' bridge does not exist yet: `prepare` has to be called again soon. Default true. */
  readonly isComplete?: boolean;
  /** Whether the kernel has the proxy's nftables tables in the version that was applied last. */
  readonly hasTable: boolean;
}
