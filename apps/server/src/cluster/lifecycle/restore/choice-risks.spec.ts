import { type BackupSummary } from '#servers-api';
import { backupName } from '../../../backups/backup-catalog';
import { findChoiceRisks } from './choice-risks';

const first = 'aaaaaaaa';
const second = 'bbbbbbbb';

function backup(cluster: string, day: number, problems: string[] = []): BackupSummary {
  const createdAt = new Date(Date.UTC(2026, 0, day)).toISOString();
  const name = backupName(cluster, createdAt, 'restic');
  return {
    name,
    url: `/backups/${name}`,
    server: 'host1',
    createdAt,
    bytes: 1,
    volumes: 1,
    missingVolumes: [],
    problems,
  };
}

function nameRisks(candidates: BackupSummary[], clusters: string[]): string[] {
  const { url } = candidates.findLast(({ problems }) => problems.length === 0)!;
  return findChoiceRisks({ url, candidates }, clusters).map(({ name }) => name);
}

it('has no risk for a backup that the user has named', () => {
  expect(findChoiceRisks({ url: backup(first, 1).url, candidates: [] }, [first])).toEqual([]);
});

it('has no risk for the latest backup of a cluster that has replaced its original', () => {
  expect(nameRisks([backup(first, 1), backup(first, 2, ['a hook']), backup(second, 3)], [first, second])).toEqual([]);
});

it('has a risk if later backups are passed over', () => {
  const older = backup(first, 1);
  expect(nameRisks([older, backup(first, 2, ['a hook'])], [first])).toEqual([`older-backup:${older.name}`]);
});

it('has a risk if the location has backups of an unrelated cluster', () => {
  expect(nameRisks([backup(first, 1), backup(second, 2)], [second])).toEqual([`choose-cluster:${second}`]);
});

it('has a risk for a restored copy whose original has gone on', () => {
  const candidates = [backup(first, 1), backup(second, 2), backup(first, 3), backup(second, 4)];
  expect(nameRisks(candidates, [first, second])).toEqual([`choose-cluster:${second}`]);
});
