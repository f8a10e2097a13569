import { type PodSpec } from '#api';
import { sysctlCheck } from './sysctls';

const messageFor = (name: string, allowed: string[] = [], more: Partial<PodSpec> = {}): string | undefined =>
  sysctlCheck(allowed)({ spec: { containers: [], securityContext: { sysctls: [{ name, value: '1' }] }, ...more } })
    ?.message;

it.each<[string, string[], Partial<PodSpec>, string | undefined]>([
  ['kernel.shm_rmid_forced', [], {}, undefined],
  ['net/ipv4/tcp_syncookies', [], {}, undefined],
  ['kernel.msgmax', [], {}, 'forbidden sysctl: "kernel.msgmax" not allowlisted'],
  ['kernel.msgmax', ['kernel.msg*'], {}, undefined],
  ['net.core.somaxconn', ['net.core.somaxconn'], {}, undefined],
  ['net.core.somaxconn2', ['net.core.somaxconn'], {}, 'forbidden sysctl: "net.core.somaxconn2" not allowlisted'],
  [
    'kernel.shm_rmid_forced',
    [],
    { hostIPC: true },
    'forbidden sysctl: "kernel.shm_rmid_forced" not allowed with host ipc enabled',
  ],
])('%s with %j allowed and %j', (name, allowed, more, message) => {
  expect(messageFor(name, allowed, more)).toBe(message);
});

it('refuses to allow sysctls that pods share with the machine', () => {
  expect(() => sysctlCheck(['vm.*', 'net.*'])).toThrow('ALLOWED_UNSAFE_SYSCTLS has vm.*');
});
