import { ClusterConfig } from '../../../../composition';
import { planSettingsChange } from './plan';

const now = Date.parse('2027-01-02T12:00:00Z');
const retained = [
  { volume: 'pvc-1', claim: 'shop/old', deletedAt: now - 5 * 3_600_000 },
  { volume: 'pvc-2', claim: 'shop/new', deletedAt: now - 3_600_000 },
  { volume: 'pvc-3', claim: 'shop/terminating' },
];

function plan(texts: Record<string, string | null>, saved: Record<string, string> = {}) {
  const current = new ClusterConfig(new Map()).with(saved, 'cluster.yaml');
  return planSettingsChange({ servers: ['a', 'b'], current, texts, retained, now });
}

it.each([
  ['0', ['shop/old', 'shop/new', 'shop/terminating']],
  ['2h', ['shop/old']],
  ['6h', []],
  ['72h', []],
])('names the deleted claims whose data a retention of %s ends', (retention, claims) => {
  const { deletes, question } = plan({ deletedVolumeRetention: retention });
  expect(deletes).toEqual(claims.map((claim) => ({ what: expect.stringContaining(claim) })));
  expect(question !== undefined).toBe(claims.length > 0);
});

it.each([
  'backupRetention',
  'storeBackupRetention',
  'components.logs.LOGS_RETENTION',
  'components.dashboard.EVENT_RETENTION',
  'components.dashboard.CHANGE_RETENTION',
  'components.dashboard.METRICS_RETENTION',
])('asks before %s gets lower, also by a return to its default', (path) => {
  const high = path.startsWith('components') ? '9000h' : '9000';
  expect(plan({ [path]: high }).question).toBeUndefined();
  expect(plan({ [path]: null }, { [path]: high })).toMatchObject({ deletes: [{}], question: expect.any(String) });
});

it('prints no value that may be a secret', () => {
  const text = JSON.stringify(plan({ backupLocation: 'sftp://me:swordfish@backups/shop' }));
  expect(text).toContain('Changes backupLocation in cluster.yaml on a, b.');
  expect(text).not.toContain('swordfish');
});
