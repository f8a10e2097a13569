import { unlessRefused } from '#plans';
import { type RetentionReport, type SettingTexts } from '#servers-api/operations';
import { keys } from '../../../../composition';
import { planSettingsChange, planSettingsUndo } from './plan';
import { retentions } from './retentions';

const retained = [{ volume: 'pvc-1', claim: 'shop/old' }];
const namesClaim = { deletes: [{}, { what: expect.stringContaining('shop/old') }], question: expect.any(String) };

/** The server `a` has only defaults, and `b` reports `report`. */
function facts(texts: SettingTexts, report?: Pick<RetentionReport, 'saved'> & Partial<RetentionReport>) {
  const servers = [
    { name: 'a', report: { saved: {}, running: {} } },
    { name: 'b', report: report && { running: report.saved, ...report }, failure: 'connection refused' },
  ];
  return { servers, texts, retained };
}

const plan = (texts: SettingTexts, saved = {}) => unlessRefused(planSettingsChange(facts(texts, { saved })));

it('names the deleted claims whose data expires earlier, and the values of each server', () => {
  const lowering = plan({ deletedVolumeRetention: '23h' }, { deletedVolumeRetention: '72h' });
  expect(lowering).toMatchObject(namesClaim);
  expect(lowering.lines).toContain('Lowers deletedVolumeRetention from 24h to 23h on a.');
  expect(lowering.lines).toContain('Lowers deletedVolumeRetention from 72h to 23h on b.');
  expect(plan({ deletedVolumeRetention: '72h' }).deletes).toEqual([]);
});

it('names what a restart deletes, if it puts a lower retention from an edit by hand into effect', () => {
  const edited = { running: {}, saved: { deletedVolumeRetention: '10s' } };
  expect(planSettingsChange(facts({ logLevel: 'debug' }, edited))).toMatchObject(namesClaim);
  expect(planSettingsUndo(facts({}, edited)).question).toBeUndefined();
});

it.each(Object.keys(retentions).filter((path) => path !== 'deletedVolumeRetention'))(
  'asks before %s gets lower on one server, also by a return to its default',
  (path) => {
    const { kind, default: usual } = keys.get(path)!.setting;
    const high = kind === 'duration' ? '9000h' : String(Number(usual) * 2);
    expect(plan({ [path]: high }).question).toBeUndefined();
    expect(plan({ [path]: null }, { [path]: high })).toMatchObject({ deletes: [{}], question: expect.any(String) });
  },
);

it('has every setting that is called a retention in its table', () => {
  const named = [...keys.keys()].filter((path) => /retention$/i.test(path));
  expect(Object.keys(retentions)).toEqual(expect.arrayContaining(named));
});

it('takes 0 as the highest value where it means no limit', () => {
  const path = 'components.gateway.AUDIT_LOG_MAXAGE';
  expect(plan({ [path]: '0' }).deletes).toEqual([]);
  expect(plan({ [path]: '900' }, { [path]: '0' }).deletes).toEqual([{ what: expect.stringContaining('900 days') }]);
});

it('prints no value that may be a secret', () => {
  const text = JSON.stringify(plan({ backupLocation: 'sftp://me:swordfish@backups/shop' }));
  expect(text).toContain('Changes backupLocation in cluster.yaml on a, b.');
  expect(text).not.toContain('swordfish');
});

describe('after an unfinished change that raised a retention', () => {
  const report = { saved: { deletedVolumeRetention: '72h' }, earlier: { deletedVolumeRetention: '2h' } };

  it('names what the undo deletes', () => {
    expect(planSettingsUndo(facts({}, report))).toMatchObject(namesClaim);
  });

  it('names it also for a change of another key, which begins with that undo', () => {
    expect(planSettingsChange(facts({ logLevel: 'debug' }, report))).toMatchObject(namesClaim);
  });

  it('deletes nothing if the same command is run again', () => {
    expect(planSettingsChange(facts({ deletedVolumeRetention: '72h' }, report))).toMatchObject({ deletes: [] });
  });

  it('describes the data by its age while the API is down', () => {
    const { deletes } = planSettingsUndo({ ...facts({}, report), retained: undefined });
    expect(deletes).toEqual([{ what: expect.stringContaining('retained for 2h') }]);
  });
});

it('refuses a change if a server does not report its retentions', () => {
  expect(() => unlessRefused(planSettingsChange(facts({ logLevel: 'debug' }, undefined)))).toThrow(
    'b: connection refused',
  );
});

it('asks before an undo if a server does not report its retentions', () => {
  expect(planSettingsUndo(facts({}, undefined))).toMatchObject({
    unknown: ['whether a retention gets lower on b'],
    question: expect.any(String),
  });
});
