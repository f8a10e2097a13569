import { spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { type Builder } from './builder';
import { type ImageReporter } from './image-reporter';

const REMOVE_MS = 30_000;

/** Names in a builder that only this command knows. Any other build on the same builder may move an image's ordinary names. */
export interface PrivateTags {
  readonly builder: Builder;
  create(): string;
}

/** Removes the tags after `use`, and also if the process exits or is interrupted. The images stay under their other names. */
export async function withPrivateTags<T>(
  builder: Builder,
  reporter: ImageReporter,
  use: (tags: PrivateTags) => Promise<T>,
): Promise<T> {
  const created: string[] = [];
  const create = (): string => {
    const tag = `nestor.local/building:${randomUUID()}`;
    created.push(tag);
    return tag;
  };
  const remove = (): void => {
    for (const tag of created.splice(0)) {
      const { status, stderr, error } = spawnSync(builder, ['rmi', tag], { encoding: 'utf8', timeout: REMOVE_MS });
      const cause = error?.message ?? stderr.trim();
      // A build that has failed has created no tag.
      if (status !== 0 && !/no such image|image not known/i.test(cause))
        reporter.sayProblem(`Note: ${builder} rmi ${tag} has failed, so this temporary tag stays: ${cause}`);
    }
  };
  const interrupt = (signal: NodeJS.Signals): void => {
    remove();
    if (process.listenerCount(signal) === 0) process.kill(process.pid, signal);
  };
  process.once('exit', remove).once('SIGINT', interrupt).once('SIGTERM', interrupt);
  try {
    return await use({ builder, create });
  } finally {
    process.off('exit', remove).off('SIGINT', interrupt).off('SIGTERM', interrupt);
    remove();
  }
}
