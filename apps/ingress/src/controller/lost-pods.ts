import { type EndpointSlice } from '#api';
import { type DeepReadonly } from '#machinery';

type Slice = DeepReadonly<EndpointSlice>;

/** The address of each pod in the slice, with one of its TCP ports. */
export function podPorts({ ports, endpoints }: Slice): (readonly [string, number])[] {
  const port = ports?.find(({ protocol = 'TCP' }) => protocol === 'TCP')?.port;
  return (endpoints ?? []).flatMap(({ targetRef, addresses: [address] }) =>
    port && address && targetRef?.kind === 'Pod' ? [[address, port] as const] : [],
  );
}

/** The slices of a Service without the lost addresses, unless no ready endpoint would remain. */
export function avoiding(slices: readonly Slice[], lost: ReadonlySet<string> | undefined): readonly Slice[] {
  if (!lost?.size) return slices;
  const rest = slices.map((slice) => ({
    ...slice,
    endpoints: (slice.endpoints ?? []).filter(({ addresses: [address = ''] }) => !lost.has(address)),
  }));
  return rest.some(({ endpoints }) => endpoints.some(({ conditions }) => conditions?.ready !== false)) ? rest : slices;
}
