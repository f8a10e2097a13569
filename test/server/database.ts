import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../tools/eventually';
import { type ServersLab, START_MS } from './servers-lab';

/** The PostgreSQL of examples/postgres, on one host of a lab. Its client is on host1. */
export class Database {
  constructor(
    private readonly lab: ServersLab,
    private readonly host: string,
  ) {}

  /** Imports the image, applies the example, and waits until the server accepts connections. */
  async start(): Promise<void> {
    const { lab, host } = this;
    const manifest = join(lab.directory, 'postgres.yaml');
    const example = readFileSync(join(__dirname, '../../examples/postgres/postgres.yaml'), 'utf8');
    writeFileSync(
      manifest,
      example.replace('      terminationGrace', `      nodeSelector: { kubernetes.io/hostname: ${host} }\n$&`),
    );
    await lab.sh(host, `examples/postgres/image.sh | nestor image import - postgres:18; kubectl apply -f ${manifest}`);
    await eventually(() => lab.sh(host, 'kubectl exec postgres-0 -c postgres -- pg_isready'), START_MS);
  }

  /** Runs psql through `kubectl port-forward`. */
  async query(sql: string): Promise<string> {
    const forwarding = this.lab.start('host1', 'exec kubectl port-forward postgres-0 :5432');
    try {
      const port = await forwarding.printed(/(?<=127\.0\.0\.1:)\d+(?= )/);
      const psql = `PGPASSWORD=change-me psql --host 127.0.0.1 --port ${port} --username postgres -Atc '${sql}'`;
      return (await this.lab.sh('host1', psql)).trim();
    } finally {
      await forwarding.stop();
    }
  }
}
