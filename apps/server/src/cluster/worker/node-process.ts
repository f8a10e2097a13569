import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { UserError } from '#machinery';

/** The directory where the node agent stores the node's certificates. */
export function identityDirectory(dataDir: string): string {
  return join(dataDir, 'identity');
}

/** The path of the node agent's program. Throws a UserError if this build does not include it. */
export function agentProgram(): string {
  const program = join(__dirname, '../../../../node-agent/main.js');
  if (existsSync(program)) return program;
  throw new UserError(
    'this build does not include the node agent; use --identity-only, and run the agent from another build',
  );
}
