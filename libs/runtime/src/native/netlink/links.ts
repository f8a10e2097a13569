import { type Step } from '../launcher/encode-steps';
import { type SyscallHelper } from '../syscall-helper';
import { type LinkMessage } from './rtnetlink';

/** An rtnetlink message, a process whose network namespace the following requests apply to, or a batch of nftables messages. */
export type LinkRequest = LinkMessage | { readonly enter: number } | { readonly filter: Buffer };

/** Sends requests to the kernel in order. Rejects with `KernelError` at the first that fails, and skips the rest. */
export function sendToKernel(syscalls: SyscallHelper, ...requests: readonly LinkRequest[]): Promise<void> {
  return syscalls.ask(...requests.map(stepOf));
}

function stepOf(request: LinkRequest): Step {
  if ('enter' in request) return ['enter', request.enter];
  if ('filter' in request) return ['filter', request.filter];
  const { bytes, interface: to } = request;
  return to === undefined ? ['send', bytes] : ['send', bytes, to.offset, to.name];
}
