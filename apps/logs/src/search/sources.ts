import { type DataSource } from 'typeorm';
import { type LabelMatcher } from '#machinery';
import { belongsTo, type Incarnation } from '#teams';

/** A container whose lines are stored. */
export interface StoredSource {
  readonly id: number;
  readonly node: string;
  readonly namespace: string;
  /** Null if it is not known, as for the containers that earlier versions have stored. */
  readonly namespace_uid: string | null;
  readonly pod: string;
  readonly container: string;
  readonly workload_kind: string;
  readonly workload_name: string;
  readonly labels: Readonly<Record<string, string>>;
}

/** Selects containers. Absent fields select all. */
export interface SourceSelection {
  readonly namespace?: string;
  readonly pod?: string;
  readonly container?: string;
  readonly node?: string;
  /** `deployment/web` or `web`. */
  readonly workload?: string;
  readonly labels?: LabelMatcher;
}

export interface SelectedSources {
  /** Undefined for all containers. */
  readonly sources?: readonly number[];
  /** Those of `sources` that may belong to another incarnation. Only the times of their lines tell. */
  readonly uncertain?: { readonly sources: ReadonlySet<number>; readonly incarnation: Incarnation };
}

/** Whether a line is one of the selected containers'. Its time is in microseconds since the epoch. */
export function selectsLine({ sources, uncertain }: SelectedSources): (source: number, time: number) => boolean {
  const wanted = sources && new Set(sources);
  return (source, time) => {
    if (wanted?.has(source) === false) return false;
    return uncertain?.sources.has(source) !== true || belongsTo(uncertain.incarnation, { time: time / 1000 });
  };
}

const columns = 'id, node, namespace, namespace_uid, pod, container, workload_kind, workload_name, labels';
/** More are forgotten and read again. */
const maximumCached = 20_000;

/** Whether a container is selected. */
export function selectsSource(selection: SourceSelection): (source: StoredSource) => boolean {
  const { workload = '', labels, ...names } = selection;
  const [name = '', kind] = workload.toLowerCase().split('/').reverse();
  const wanted = Object.entries(names).filter(([, value]) => value !== undefined && value !== '');
  return (source) =>
    wanted.every(([property, value]) => source[property as keyof typeof names] === value) &&
    (name === '' || source.workload_name === name) &&
    (kind === undefined || source.workload_kind.toLowerCase() === kind) &&
    labels?.matches(source.labels) !== false;
}

/** The containers whose lines are stored. */
export class Sources {
  private readonly cache = new Map<number, StoredSource>();

  constructor(private readonly database: DataSource) {}

  /** @param incarnation of `selection.namespace`. Undefined selects the containers of all its incarnations. */
  async select(selection: SourceSelection, incarnation?: Incarnation): Promise<SelectedSources> {
    const { namespace = '', pod = '' } = selection;
    if (Object.values(selection).every((value) => value === undefined || value === '')) return {};
    const rows: StoredSource[] = await this.database.query(
      `SELECT ${columns} FROM source WHERE $1 IN ('', namespace) AND $2 IN ('', pod)`,
      [namespace, pod],
    );
    const selected = rows.filter(selectsSource(selection));
    if (incarnation === undefined) return { sources: selected.map(({ id }) => id) };
    const own = selected.filter((row) => incarnation.some(({ uid }) => uid === row.namespace_uid)).map(({ id }) => id);
    const uncertain = selected.filter((row) => row.namespace_uid === null).map(({ id }) => id);
    return { sources: [...own, ...uncertain], uncertain: { sources: new Set(uncertain), incarnation } };
  }

  /** Reads containers that are not in memory yet. They never change, except that a missing `namespace_uid` may be added. */
  async load(ids: Iterable<number>): Promise<void> {
    const missing = [...new Set(ids)].filter((id) => !this.cache.has(id));
    if (missing.length === 0) return;
    if (this.cache.size > maximumCached) this.cache.clear();
    const rows: StoredSource[] = await this.database.query(`SELECT ${columns} FROM source WHERE id = ANY($1)`, [
      missing,
    ]);
    for (const row of rows) this.cache.set(row.id, row);
  }

  /** A container that was loaded. */
  get(id: number): StoredSource | undefined {
    return this.cache.get(id);
  }
}
