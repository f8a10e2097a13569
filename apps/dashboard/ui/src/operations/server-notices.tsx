import type { ServerList } from '#servers-api';
import { Notice } from '../components';
import { defineMessages, useMessages } from '../i18n';
import { Link } from '../router';

const messages = defineMessages({
  en: { nextStep: 'Next step:', backups: 'Go to the backups', volumes: 'Go to the volumes' },
  zh: { nextStep: '下一步：', backups: '前往备份', volumes: '前往存储卷' },
});

/** The problems and notes of `nestor status`. With `section`, only the problems whose ID starts with it. */
export function ServerNotices({ problems, notes = [], section = '' }: ServerList & { section?: string }) {
  const t = useMessages(messages);
  const shown = problems.filter(({ id }) => id.startsWith(section));
  return (
    <>
      {shown.map(({ id, summary, nextStep }) => (
        <Notice key={id} kind="error" title={summary}>
          <p>{`${t.nextStep} ${nextStep}`}</p>
          {!section && id.startsWith('backup/') && <Link to="/backups">{t.backups}</Link>}
          {id.startsWith('volumes/') && <Link to="/volumes">{t.volumes}</Link>}
        </Notice>
      ))}
      {notes.length > 0 && <p className="plain-text">{notes.join('\n')}</p>}
    </>
  );
}
