import { failure } from '../errors';
import { shorten } from '../go-text';
import { type ApiError, type StatusCause } from '../status';
import { type FieldSet, membersOf } from './field-set';
import { type FieldManager, formatManager, managerId } from './managers';
import { formatPath } from './path-element';

/** The fields of one manager that an apply would change. */
export interface Conflict {
  readonly manager: FieldManager;
  readonly fields: FieldSet;
}

const maximumListed = 1000;

/** 409: `Apply failed with 1 conflict: conflict with "m" using v1: .data.a`. */
export function aggregateConflicts(conflicts: readonly Conflict[]): ApiError {
  let left = maximumListed;
  const pathsOf = (fields: FieldSet): string[] => {
    const paths: string[] = [];
    for (const member of membersOf(fields)) {
      if (left-- <= 0) break;
      paths.push(shorten(formatPath(member)));
    }
    return paths;
  };
  const sorted = conflicts
    .map(({ manager, fields }) => ({ manager, paths: pathsOf(fields) }))
    .filter(({ paths }) => paths.length > 0)
    .sort((a, b) => (managerId(a.manager) < managerId(b.manager) ? -1 : 1));
  const causes = sorted.flatMap(({ manager, paths }) =>
    paths.map((field): StatusCause => ({
      reason: 'FieldManagerConflict',
      message: `conflict with ${formatManager(manager)}`,
      field,
    })),
  );
  const [first] = causes;
  const message =
    causes.length === 1 && first !== undefined
      ? `Apply failed with 1 conflict: ${first.message}: ${first.field}`
      : `Apply failed with ${left < 0 ? 'more than ' : ''}${causes.length} conflicts: ${sorted.map(describe).join('\n')}`;
  return failure(409, 'Conflict', message, { causes });
}

function describe({ manager, paths }: { manager: FieldManager; paths: readonly string[] }): string {
  return [`conflicts with ${formatManager(manager)}:`, ...paths.map((path) => `- ${path}`)].join('\n');
}
