import { type LeaderElector } from '#controller';

type Lead = Parameters<LeaderElector['run']>[0];

/** A controller or the scheduler, and its current term. */
interface Candidate {
  readonly lead: Lead;
  readonly fail: (error: unknown) => void;
  term?: { readonly ending: AbortController; readonly ended: Promise<void> };
}

/**
 * Leader election for the controllers and the scheduler of a test cluster. They lead until `pause`. After `resume` each begins a
 * new term, in which it discards what it remembers of its own writes and reconciles all objects.
 */
export class Leadership {
  private readonly candidates = new Set<Candidate>();

  createElector(): LeaderElector {
    let stop = (): Promise<void> => Promise.resolve();
    const run = (lead: Lead): Promise<void> =>
      new Promise((resolve, fail) => {
        const candidate = { lead, fail };
        stop = () => {
          this.candidates.delete(candidate);
          return endTerm(candidate).then(resolve);
        };
        this.candidates.add(candidate);
        beginTerm(candidate);
      });
    return { run, stop: () => stop() };
  }

  /** Resolves when the last `reconcile` has returned. */
  async pause(): Promise<void> {
    await Promise.all([...this.candidates].map(endTerm));
  }

  resume(): void {
    for (const candidate of this.candidates) beginTerm(candidate);
  }
}

function beginTerm(candidate: Candidate): void {
  const ending = new AbortController();
  candidate.term = { ending, ended: candidate.lead(ending.signal, 0).catch(candidate.fail) };
}

async function endTerm({ term }: Candidate): Promise<void> {
  term?.ending.abort(new Error('the term has ended'));
  await term?.ended;
}
