import { type Clock } from '#machinery';
import { type Logger } from '#telemetry';
import { ensurePki, type Pki, type PkiOptions } from './ensure-pki';
import { KeyPairHolder, type RenewedKeyPair } from './renewed-key-pair';

export interface KeptPki<Name extends string> extends Omit<Pki<Name>, 'certificates' | 'issued'> {
  readonly certificates: Readonly<Record<Name, RenewedKeyPair>>;
  /** Ends renewal. Resolves when all writes have finished. */
  stop(): Promise<void>;
}

export interface KeepPkiOptions<Name extends string> extends PkiOptions<Name> {
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Certificates are renewed when a fifth of their lifetime is left, so an hourly check is enough for lifetimes of a day or more.
 */
const CHECK_MS = 3_600_000;

/**
 * `ensurePki`, repeated every hour until `stop`, so that no certificate expires while the process runs. CAs stay the
 * same.
 */
export async function keepPki<Name extends string>(
  directory: string,
  options: KeepPkiOptions<Name>,
): Promise<KeptPki<Name>> {
  const { clock, logger } = options;
  const { ca, otherCas, serviceAccountKeyPem, certificates } = await ensurePki(directory, options);
  const names = Object.keys(certificates) as Name[];
  const holders = new Map(names.map((name) => [name, new KeyPairHolder(certificates[name])]));
  let isStopped = false;
  let checking: Promise<void> = Promise.resolve();

  const check = async (): Promise<void> => {
    try {
      const next = await ensurePki(directory, options);
      const renewed = names.filter((name) => holders.get(name)?.replace(next.certificates[name]) === true);
      if (renewed.length > 0) logger.info({ certificates: renewed }, 'certificates renewed');
    } catch (error) {
      logger.error({ err: error, directory }, 'certificates not renewed, next attempt in an hour');
    }
    if (!isStopped) timer = schedule();
  };
  const schedule = () => clock.setTimer(CHECK_MS, () => (checking = check()));
  let timer = schedule();

  return {
    ca,
    otherCas,
    serviceAccountKeyPem,
    certificates: Object.fromEntries([...holders].map(([name, { pair }]) => [name, pair])) as Record<
      Name,
      RenewedKeyPair
    >,
    async stop() {
      isStopped = true;
      timer.cancel();
      await checking;
    },
  };
}
