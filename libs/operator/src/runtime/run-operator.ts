import { type Type } from '@nestjs/common';
import { usesServiceAccount } from '#client';
import { asError, errorMessage } from '#machinery';
import { onStopSignal } from '#process';
import { createLogger } from '#telemetry';
import { podPorts } from '../manifests/operator-manifests';
import { definitionOf } from '../operator';
import { startOperator } from './start-operator';
import { type StartOptions } from './start-options';

const levels = ['trace', 'debug', 'info', 'warn', 'error', 'fatal', 'silent'];

/**
 * The `main` of an operator: starts it with the settings of the environment, and stops it at SIGTERM or SIGINT. If it cannot
 * start, prints why and sets the exit code. Never rejects.
 * @param overrides take precedence over the environment
 */
export async function runOperator(module: Type<unknown>, overrides: StartOptions = {}): Promise<void> {
  try {
    const { name, hooks } = definitionOf(module);
    const level = choice(process.env, 'LOG_LEVEL', levels) ?? 'info';
    const logger = overrides.logger ?? createLogger(name, { level });
    const options = { ...optionsFrom(process.env, process.argv), logger, ...overrides };
    if (hooks.length > 0 && options.install !== true && options.webhookPort === undefined) {
      logger.warn('the webhooks are not served outside of a pod; start with --install to register them at 127.0.0.1');
    }
    // Before the start: the first process of a container ignores signals for which it has no handler.
    const signalled = new Promise<void>(onStopSignal);
    const operator = await startOperator(module, options);
    await signalled;
    await operator.stop();
  } catch (error) {
    // These are mistakes in code, which a stack trace helps to find.
    const isBug = error instanceof TypeError || error instanceof ReferenceError;
    process.stderr.write(`${module.name}: ${isBug ? asError(error).stack : errorMessage(error)}\n`);
    process.exitCode = 1;
  }
}

/** @throws Error if a variable has an invalid value */
export function optionsFrom(env: NodeJS.ProcessEnv, argv: readonly string[]): StartOptions {
  const isInPod = usesServiceAccount(env);
  return {
    install: argv.includes('--install'),
    namespace: env['OPERATOR_NAMESPACE'] || undefined,
    watchNamespace: env['WATCH_NAMESPACE'] || undefined,
    leaderElection: choice(env, 'LEADER_ELECTION', ['true', 'false']) !== 'false',
    healthPort: port(env, 'HEALTH_PORT') ?? (isInPod ? podPorts.health : undefined),
    webhookPort: port(env, 'WEBHOOK_PORT') ?? (isInPod ? podPorts.webhooks : undefined),
  };
}

function choice(env: NodeJS.ProcessEnv, name: string, values: readonly string[]): string | undefined {
  const text = env[name] || undefined;
  if (text === undefined || values.includes(text)) return text;
  throw new Error(`${name} must be one of ${values.join(', ')}, not "${text}"`);
}

function port(env: NodeJS.ProcessEnv, name: string): number | undefined {
  const text = env[name];
  if (!text) return undefined;
  if (/^\d+$/.test(text) && Number(text) <= 65535) return Number(text);
  throw new Error(`${name} must be a port from 0 to 65535, not "${text}"`);
}
