import type { Release, RolloutProgress, RolloutStep } from '#compose/releases';
import { Age, Section, Status, type Tone } from '../components';
import { defineMessages, useMessages } from '../i18n';
import { Link } from '../router';
import { ActionButton } from '../tools/actions/object-actions';
import { shortUserName } from '../user-name';
import { Commit, ReleaseStatus } from './release-status';
import { describeRelease, formatRelease, readPhase } from './releases';

const messages = defineMessages({
  en: {
    title: (release: string) => `Release: ${release}`,
    lastFailure: (release: string) => `Last failed release: ${release}`,
    cancelled: (release: string) => `Cancelled release: ${release}`,
    cancel: 'Cancel',
    cancelling: 'A cancellation has been requested.',
    untaken: 'No release controller has taken this release yet.',
    steps: 'Steps',
    returning: 'Return to the last release that worked',
    failure: 'Cause',
    snapshots: 'Snapshots from before this release',
    snapshot: 'Take snapshots of the volumes',
    remove: 'Remove what is in the way',
    write: 'Write configuration and fill new volumes',
    start: (service: string) => `Start ${service}`,
    finish: 'Switch the domains and clean up',
    Waiting: 'Waiting',
    Running: 'Running',
    Done: 'Done',
    Failed: 'Failed',
    notRun: 'Not run',
    unfinished: 'Not finished',
  },
  zh: {
    title: (release) => `发布：${release}`,
    lastFailure: (release) => `最近失败的发布：${release}`,
    cancelled: (release) => `已取消的发布：${release}`,
    cancel: '取消发布',
    cancelling: '已请求取消。',
    untaken: '尚无发布控制器接手此发布。',
    steps: '步骤',
    returning: '回退到上一个正常的发布',
    failure: '原因',
    snapshots: '此次发布之前的快照',
    snapshot: '为卷创建快照',
    remove: '移除有冲突的对象',
    write: '写入配置并填充新卷',
    start: (service) => `启动 ${service}`,
    finish: '切换域名并清理',
    Waiting: '等待中',
    Running: '执行中',
    Done: '已完成',
    Failed: '失败',
    notRun: '未执行',
    unfinished: '未完成',
  },
});

const stepTones: Record<RolloutStep['state'], Tone> = {
  Waiting: 'neutral',
  Running: 'progress',
  Done: 'success',
  Failed: 'danger',
};

interface ReleaseProgressProps {
  release: Release;
  /** Absent for the last failed release, which has ended. */
  onCancel?: () => void;
}

/** A release that runs, waits or has failed, step by step. */
export function ReleaseProgress({ release, onCancel }: ReleaseProgressProps) {
  const t = useMessages(messages);
  const { metadata: { namespace } = {}, spec, status = {} } = release;
  const { phase, message, rollout, returning, failure, snapshots = [] } = status;
  const row = describeRelease(release);
  const hasEnded = onCancel === undefined;
  const endedTitle = phase === 'Cancelled' ? t.cancelled : t.lastFailure;
  const access = { verb: 'patch', group: 'compose.nestor.dev', resource: 'releases', namespace };
  return (
    <Section title={(hasEnded ? endedTitle : t.title)(formatRelease(row))}>
      <div className="section-note stack">
        <div className="release-heading">
          <ReleaseStatus release={row} />
          <span>{shortUserName(row.author)}</span>
          <Age since={row.time} />
          <Commit git={row.git} />
          <span className="spacer" />
          {onCancel && spec.cancel === undefined && <ActionButton label={t.cancel} access={access} run={onCancel} />}
        </div>
        {!hasEnded && spec.cancel !== undefined && <p>{t.cancelling}</p>}
        {phase === undefined && <p>{t.untaken}</p>}
        {message && <pre className="plain-text">{message}</pre>}
        {failure && (
          <>
            <h3>{t.failure}</h3>
            <pre className="plain-text">{failure}</pre>
          </>
        )}
        {rollout && <Steps title={t.steps} progress={rollout} hasEnded={readPhase(release) !== 'Running'} />}
        {returning && <Steps title={t.returning} progress={returning} hasEnded={hasEnded} />}
        {snapshots.length > 0 && <h3>{t.snapshots}</h3>}
        {snapshots.map(({ claim, snapshot }) => (
          <p key={claim}>
            <Link to={`/volumes?claim=${namespace}/${claim}`}>{claim}</Link> <code>{snapshot}</code>
          </p>
        ))}
      </div>
    </Section>
  );
}

/** A rollout that has ended keeps the last states of its steps, although none of them runs or waits any longer. */
function Steps({ title, progress, hasEnded }: { title: string; progress: RolloutProgress; hasEnded: boolean }) {
  const t = useMessages(messages);
  const showState = ({ state }: RolloutStep) => {
    if (hasEnded && state === 'Waiting') return <Status tone="neutral">{t.notRun}</Status>;
    if (hasEnded && state === 'Running') return <Status tone="neutral">{t.unfinished}</Status>;
    return <Status tone={stepTones[state]}>{t[state]}</Status>;
  };
  return (
    <>
      <h3>{title}</h3>
      <ol className="release-steps" aria-label={title}>
        {progress.steps.map((step, index) => (
          <li key={index}>
            {showState(step)} <span>{step.action === 'start' ? t.start(step.service ?? '') : t[step.action]}</span>
          </li>
        ))}
      </ol>
    </>
  );
}
