import { type RunCommand } from '#host-network';
import { ignoreMissing } from '#host';
import { type RunningComponent } from '#telemetry';
import { type RunningNodeAgent } from './node-agent';
import { type ShutdownPeriods } from './pods/worker/node-shutdown';

/**
 * Ends the pods of the agents when the process stops because systemd shuts the machine down. Otherwise pods keep running without their agent.
 * To be registered last, so that it stops first.
 */
export function endPodsWithMachine(
  agents: readonly Pick<RunningNodeAgent, 'shutDown'>[],
  periods: ShutdownPeriods,
  run: RunCommand,
): RunningComponent {
  return {
    name: 'graceful shutdown',
    async stop() {
      if (await isMachineStopping(run)) await Promise.all(agents.map((agent) => agent.shutDown(periods)));
    },
  };
}

/** False without systemd. */
async function isMachineStopping(run: RunCommand): Promise<boolean> {
  const result = await run(['systemctl', 'is-system-running']).catch(ignoreMissing);
  return result?.stdout.trim() === 'stopping';
}
