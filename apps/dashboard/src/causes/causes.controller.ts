import { Controller, Get, Query } from '@nestjs/common';
import { type Catalogue, causesOf, english, type Problem, textOf } from '#diagnosis';
import { type Coverage } from '#diagnosis/gather';
import { badRequest } from '#machinery';
import { type Session } from '../sessions/session';
import { CurrentSession } from '../sessions/session.guard';
import { chinese } from './chinese';
import { Diagnoses } from './diagnoses';

interface CauseList extends Coverage {
  /** `affected` has the first objects only. */
  readonly items: readonly (Problem & { readonly affectedCount: number })[];
  readonly count: number;
  /** Earlier requests get the same response. */
  readonly refreshAfterMs: number;
}

type Parameters = Readonly<Record<string, unknown>>;

const MAX_CAUSES = 100;
const MAX_AFFECTED = 8;
const catalogues = new Map([
  ['en', english],
  ['zh', chinese],
]);

@Controller('api/causes')
export class CausesController {
  constructor(private readonly diagnoses: Diagnoses) {}

  /** The causes in the cluster, in a `namespace`, or of the object with `kind` and `name`. */
  @Get()
  async list(@CurrentSession() session: Session, @Query() query: Parameters): Promise<CauseList> {
    const [namespace, kind, name, language = 'en'] = ['namespace', 'kind', 'name', 'language'].map((key) =>
      textIn(query, key),
    );
    const catalogue = catalogues.get(language);
    if (catalogue === undefined) throw badRequest(`language must be one of: ${[...catalogues.keys()].join(', ')}`);
    if ((kind === undefined) !== (name === undefined)) throw badRequest('kind and name must be given together');

    const { causes, ...rest } = await this.diagnoses.of(session, kind === 'Namespace' ? name : namespace);
    const found = kind === undefined || name === undefined ? causes : causesOf(causes, { kind, namespace, name });
    const items = found.slice(0, MAX_CAUSES).map((cause) => itemOf(cause, catalogue));
    return { items, count: found.length, ...rest };
  }
}

function textIn(query: Parameters, key: string): string | undefined {
  const value = query[key];
  if (value !== undefined && typeof value !== 'string') throw badRequest(`${key} must be given only once`);
  return value || undefined;
}

function itemOf(cause: Problem, catalogue: Catalogue): CauseList['items'][number] {
  const { affected } = cause;
  return {
    ...cause,
    ...textOf(cause, catalogue),
    affected: affected.slice(0, MAX_AFFECTED),
    affectedCount: affected.length,
  };
}
