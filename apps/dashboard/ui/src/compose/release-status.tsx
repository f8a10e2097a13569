import type { GitState } from '#compose/releases';
import { Status, type Tone } from '../components';
import { defineMessages, useMessages } from '../i18n';
import { type ReleaseRow } from './releases';

const messages = defineMessages({
  en: {
    Waiting: 'Waiting',
    Running: 'Deploying',
    Returning: 'Returning',
    Deployed: 'Deployed',
    Unchanged: 'Unchanged',
    Removed: 'Removed',
    Failed: 'Failed',
    Cancelled: 'Cancelled',
    Replaced: 'Replaced',
    Interrupted: 'Interrupted',
    Unfinished: 'Unfinished',
    Unknown: 'Unknown',
    returned: (phase: string, number: number) => `${phase}, returned to #${number}`,
    dirty: 'with uncommitted changes',
  },
  zh: {
    Waiting: '等待中',
    Running: '部署中',
    Returning: '回退中',
    Deployed: '已部署',
    Unchanged: '无变化',
    Removed: '已移除',
    Failed: '失败',
    Cancelled: '已取消',
    Replaced: '已被取代',
    Interrupted: '已中断',
    Unfinished: '未完成',
    Unknown: '未知',
    returned: (phase, number) => `${phase}，已回退到 #${number}`,
    dirty: '含未提交的更改',
  },
});

const tones: Partial<Record<ReleaseRow['phase'], Tone>> = {
  Waiting: 'progress',
  Running: 'progress',
  Returning: 'danger',
  Failed: 'danger',
  Interrupted: 'danger',
  Unfinished: 'danger',
  Unknown: 'danger',
};

/** Never green, because a release that was deployed says nothing about whether its services work now. */
export function ReleaseStatus({ release: { phase, returnedTo } }: { release: ReleaseRow }) {
  const t = useMessages(messages);
  const name = t[phase] ?? t.Unknown;
  const text = returnedTo === undefined ? name : t.returned(name, returnedTo);
  const tone = tones[phase];
  return tone ? <Status tone={tone}>{text}</Status> : <span>{text}</span>;
}

export function Commit({ git }: { git: GitState | undefined }) {
  const t = useMessages(messages);
  if (git === undefined) return null;
  return (
    <span>
      <code title={git.commit}>{git.commit.slice(0, 7)}</code> {git.subject}{' '}
      {git.isDirty && <span className="muted">({t.dirty})</span>}
    </span>
  );
}
