import { resources } from '#api';
import { causesOf, diagnose, formatCauses } from '#diagnosis';
import { gather } from '#diagnosis/gather';
import { formatDuration, systemClock, UserError } from '#machinery';
import { ProgressLine, terminalText } from '#terminal';
import { type LiveObject, type ProjectObjects } from './project-objects';
import { type Observation } from './service-state';

export interface Failure {
  readonly object: LiveObject;
  /** `service db is unhealthy` */
  readonly message: string;
}

/** Another cluster may have to attach disks or add nodes first. */
const PATIENCE_MS = { local: 10_000, other: 180_000 };

/** What `up` sees of the cluster while it waits, and what it shows the user. */
export class Observer {
  private readonly startedAt = systemClock.monotonic();
  private readonly line = new ProgressLine(systemClock, process.stderr);

  constructor(
    private readonly objects: ProjectObjects,
    private readonly isLocal: boolean,
    private readonly limitMs: number,
  ) {}

  async observe(): Promise<Observation> {
    const { client, namespace } = this.objects;
    const [pods, events] = await Promise.all([
      this.objects.list(resources.pods),
      client.list(resources.events, { namespace, fieldSelector: 'type=Warning' }),
    ]);
    return {
      pods,
      warnings: events.items,
      now: systemClock.now(),
      patienceMs: PATIENCE_MS[this.isLocal ? 'local' : 'other'],
    };
  }

  /** Undefined until `--wait-timeout` has passed. Then the error text, to be put after the name of a service. */
  get timeout(): string | undefined {
    const isOver = systemClock.monotonic() - this.startedAt > this.limitMs;
    return isOver ? `is not ready after ${formatDuration(this.limitMs)}; --wait-timeout allows more` : undefined;
  }

  showWaiting(what: readonly string[]): void {
    this.line.show(() => `Waiting for ${what.join(', ')}`);
  }

  say(text: string): void {
    this.line.end();
    console.log(text);
  }

  /** An error with the failures and their causes. */
  async explain(failures: readonly Failure[]): Promise<UserError> {
    const { client, namespace } = this.objects;
    this.line.end();
    const all = diagnose(await gather(client, { namespaces: [namespace], now: systemClock.now() }));
    const causes = failures.flatMap(({ object }) =>
      causesOf(all, { kind: object.kind, namespace, name: object.metadata?.name ?? '' }),
    );
    const summary = failures.map(({ message }) => terminalText(message)).join('\n');
    const next = 'What has started keeps running. See nestor compose ps --all, and nestor compose logs SERVICE.';
    return new UserError([summary, formatCauses([...new Set(causes)]), next].filter(Boolean).join('\n\n'));
  }
}
