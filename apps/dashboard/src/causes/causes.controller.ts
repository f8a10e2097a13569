import { Controller, Get, Query } from '@nestjs/common';
import { causesOf, english, type Problem } from '#diagnosis';
import { type Coverage } from '#diagnosis/gather';
import { mergeRelevantProblems } from '#diagnosis/why';
import { badRequest, errorMessage } from '#machinery';
import { type Session } from '../sessions/session';
import { CurrentSession } from '../sessions/session.guard';
import { chinese } from './chinese';
import { ClusterProblemReader } from './cluster-problem-reader';
import { Diagnoses, type Diagnosis, MIN_REUSE_MS } from './diagnoses';
import { listCause, type ListedCause } from './listed-cause';

interface CauseList extends Partial<Coverage> {
  readonly items: readonly ListedCause[];
  readonly count: number;
  /** Earlier requests get the same response. */
  readonly refreshAfterMs: number;
}

type Parameters = Readonly<Record<string, unknown>>;
type Workloads = Pick<Diagnosis, 'causes' | 'unread' | 'refreshAfterMs'>;

const MAX_CAUSES = 100;
/** The diagnosis of a large cluster is reused for longer, but a machine that has failed must appear soon. */
const MAX_REFRESH_MS = 15_000;
const catalogues = new Map([
  ['en', english],
  ['zh', chinese],
]);
const undiagnosed: Workloads = { causes: [], unread: [], refreshAfterMs: MIN_REUSE_MS };

@Controller('api/causes')
export class CausesController {
  constructor(
    private readonly diagnoses: Diagnoses,
    private readonly clusterProblems: ClusterProblemReader,
  ) {}

  /**
   * The problems in the cluster, in a `namespace`, or of the object with `kind` and `name`, as `nestor why` reports them. With
   * `only=cluster`, workloads are not diagnosed.
   */
  @Get()
  async list(@CurrentSession() session: Session, @Query() query: Parameters): Promise<CauseList> {
    const [namespace, kind, name, only, language = 'en'] = ['namespace', 'kind', 'name', 'only', 'language'].map(
      (key) => textIn(query, key),
    );
    const catalogue = catalogues.get(language);
    if (catalogue === undefined) throw badRequest(`language must be one of: ${[...catalogues.keys()].join(', ')}`);
    if ((kind === undefined) !== (name === undefined)) throw badRequest('kind and name must be given together');
    if (only !== undefined && only !== 'cluster') throw badRequest('only must be cluster');

    const scope = kind === 'Namespace' ? name : namespace;
    const isRelevant = (problem: Problem): boolean => {
      if (kind !== undefined && name !== undefined) return causesOf([problem], { kind, namespace, name }).length > 0;
      return scope === undefined || causesOf([problem], { kind: 'Namespace', name: scope }).length > 0;
    };
    const reading = this.clusterProblems.read(session, scope);
    const diagnosing = only === undefined ? this.diagnoses.of(session, scope) : Promise.resolve(undiagnosed);
    // A gateway without its store cannot list workloads, but can still say which members of the store are missing.
    const reportFailure = async (error: unknown): Promise<Workloads> => {
      if (mergeRelevantProblems((await reading).problems, [], isRelevant).length === 0) throw error;
      return { ...undiagnosed, unread: [{ resource: 'workloads', isForbidden: false, message: errorMessage(error) }] };
    };
    const [ofCluster, { causes, unread, ...rest }] = await Promise.all([reading, diagnosing.catch(reportFailure)]);
    const found = mergeRelevantProblems(ofCluster.problems, causes.filter(isRelevant), isRelevant);
    const items = found.slice(0, MAX_CAUSES).map((cause) => listCause(cause, catalogue));
    const refreshAfterMs = Math.min(rest.refreshAfterMs, MAX_REFRESH_MS);
    return { ...rest, refreshAfterMs, items, count: found.length, unread: [...unread, ...ofCluster.unread] };
  }
}

function textIn(query: Parameters, key: string): string | undefined {
  const value = query[key];
  if (value !== undefined && typeof value !== 'string') throw badRequest(`${key} must be given only once`);
  return value || undefined;
}
