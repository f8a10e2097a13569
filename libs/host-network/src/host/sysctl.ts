import { type Logger } from '#telemetry';
import { type HostFiles } from './host-files';

/** Sets a sysctl such as `net/ipv4/ip_forward`, unless it already has the value. Returns false if that fails. */
export async function ensureSysctl(
  { files, logger }: { readonly files: HostFiles; readonly logger: Logger },
  name: string,
  value: string,
): Promise<boolean> {
  try {
    if ((await files.read(`/proc/sys/${name}`)) !== value) await files.write(`/proc/sys/${name}`, value);
    return true;
  } catch (error) {
    logger.debug({ err: error, sysctl: name }, 'a sysctl cannot be set');
    return false;
  }
}
