import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { resources, strictLeaseAnnotation } from '#api';
import { asAdministrator, nestorProgram } from '#cluster';
import { errorMessage, ignoring } from '#machinery';
import { UserError } from '#terminal';
import { type Server, type ServerTask } from '../machine/server-task';

/** Time for the response to leave before the supervisor closes its connections. */
const RESTART_DELAY_MS = 100;

/** The server's half of `nestor upgrade`. Later versions send these requests, so their names and responses must not change. */
export const upgradeTask: ServerTask = {
  name: 'upgrade',
  start: (server) => ({
    requests: {
      /** Runs the installed program, which shows that it starts and accepts this server's `cluster.yaml`. */
      installed: async (_: unknown, signal): Promise<string> => {
        const argv = [nestorProgram, 'server', 'installed', '--data-dir', server.directory.root];
        try {
          return (await promisify(execFile)(process.execPath, argv, { signal })).stdout.trim();
        } catch (error) {
          const reason = (error as { stderr?: string }).stderr?.trim().slice(0, 1000) || errorMessage(error);
          throw new UserError(`the installed version cannot start: ${reason}`, { cause: error });
        }
      },
      restart: async (): Promise<void> => {
        await relaxLease(server);
        setTimeout(() => server.restartSupervisor(), RESTART_DELAY_MS);
      },
    },
  }),
};

/** The node then has the usual grace period until its agent is back, which may take longer than its short Lease on a busy machine. */
async function relaxLease({ directory, self }: Server): Promise<void> {
  const key = { namespace: 'kube-node-lease', name: self.name };
  const patch = { metadata: { annotations: { [strictLeaseAnnotation]: null } } };
  await asAdministrator({ dataDir: directory.root }, (client) =>
    ignoring(client.patch(resources.leases, key, 'merge', patch), 'NotFound'),
  );
}
