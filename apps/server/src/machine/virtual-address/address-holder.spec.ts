import { AddressHolder } from './address-holder';

type Probed = 'free' | 'taken' | 'no link';

/** Whether the machine has the address after each refresh, and whether that refresh has announced it. */
async function follow(steps: readonly (Probed | 'lease' | 'successor')[]): Promise<string[]> {
  const lease = { isHeld: false, isRenewedByAnother: false };
  let [shown, probed] = ['absent', 'free' as Probed];
  const holder = new AddressHolder('10.0.0.10', 5, lease, {
    borrow: async () => void (shown = 'present'),
    announce: async () => void (shown = 'announced'),
    giveBack: async () => void (shown = 'absent'),
    probe: async () => probed,
  });
  const results = [];
  for (const step of steps) {
    Object.assign(lease, { isHeld: step === 'lease', isRenewedByAnother: step === 'successor' });
    probed = step === 'lease' || step === 'successor' ? 'free' : step;
    await holder.refresh();
    results.push(shown);
  }
  return results;
}

it.each([
  ['needs the Lease to take a free address', ['free', 'lease'], 'absent announced'],
  ['keeps the address without the Lease, and stops announcing it', ['lease', 'free'], 'announced present'],
  ['yields for good to another machine', ['lease', 'taken', 'taken', 'free'], 'announced absent absent absent'],
  [
    'takes the address back if the other machine has yielded too',
    ['lease', 'taken', 'free'],
    'announced absent present',
  ],
  ['yields for good to a server that renews the Lease', ['lease', 'successor', 'free'], 'announced absent absent'],
  ['removes the address while its link is down', ['lease', 'no link', 'free'], 'announced absent present'],
] as const)('%s', async (_, steps, expected) => {
  expect((await follow(steps)).join(' ')).toBe(expected);
});
