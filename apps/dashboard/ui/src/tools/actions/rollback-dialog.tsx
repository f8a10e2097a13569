import { useState } from 'react';
import { formatYaml } from '#yaml-printer';
import { Age, Notice, Spinner } from '../../components';
import { defineMessages, useMessages } from '../../i18n';
import { useCluster, useFeed } from '../../kubernetes-react';
import { RequestError } from '../common/request-error';
import { selectorText } from '../common/workload';
import { TextDiff } from '../diff/text-diff';
import { ActionDialog } from './action-dialog';
import { type ActionDialogContext } from './context';
import { type Revision, revisionResource, revisionsOf } from './revisions';

const messages = defineMessages({
  en: {
    title: (name: string) => `Roll back ${name}`,
    rollBack: 'Roll back',
    revisions: 'Revisions',
    revision: (revision: number) => `Revision ${revision}`,
    current: 'in use',
    none: 'There is no earlier revision.',
    paused: 'The Deployment is paused. Resume it first.',
    difference: (revision: number) => `What changes with revision ${revision}`,
    loading: 'Loading',
    done: (name: string, revision: number) => `${name} returns to revision ${revision}.`,
  },
  zh: {
    title: (name) => `回滚 ${name}`,
    rollBack: '回滚',
    revisions: '修订版本',
    revision: (revision) => `修订版本 ${revision}`,
    current: '使用中',
    none: '没有更早的修订版本。',
    paused: '此 Deployment 已暂停。请先恢复。',
    difference: (revision) => `修订版本 ${revision} 带来的更改`,
    loading: '正在加载',
    done: (name, revision) => `${name} 正在恢复到修订版本 ${revision}。`,
  },
});

export function RollbackDialog({ type, object, requests, onDone, onClose }: ActionDialogContext) {
  const t = useMessages(messages);
  const { discovery, feeds } = useCluster();
  const { name = '', namespace } = object.metadata;
  const resource = discovery.find('apps', revisionResource(type));
  const labelSelector = selectorText(object.spec?.selector ?? {});
  const stored = useFeed(resource && feeds.objects(resource, { namespace, labelSelector }));
  const error = stored?.error;
  const revisions = stored?.phase === 'live' ? revisionsOf(object, stored.items) : undefined;
  const [chosen, setChosen] = useState<number>();
  const current = revisions?.find(({ isCurrent }) => isCurrent);
  const selected = revisions?.find(
    (revision) => !revision.isCurrent && (chosen ?? revision.number) === revision.number,
  );
  const isPaused = object.spec?.paused === true;
  return (
    <ActionDialog
      title={t.title(name)}
      submit={t.rollBack}
      size="large"
      isDisabled={selected === undefined || isPaused}
      onClose={onClose}
      run={async () => {
        if (selected === undefined) return;
        await requests.rollBack(selected.patch);
        onDone(t.done(name, selected.number));
      }}
    >
      {error && <RequestError error={error} />}
      {!revisions && !error && <Spinner label={t.loading} />}
      {isPaused && <Notice kind="warning">{t.paused}</Notice>}
      {revisions && !selected && <Notice kind="info">{t.none}</Notice>}
      {revisions && selected && (
        <fieldset className="revisions">
          <legend>{t.revisions}</legend>
          {revisions.map((revision) => (
            <label key={revision.number} className="check">
              <input
                type="radio"
                name="revision"
                disabled={revision.isCurrent}
                checked={revision === selected}
                onChange={() => setChosen(revision.number)}
              />
              <span>
                {t.revision(revision.number)} <RevisionDetails revision={revision} current={t.current} />
              </span>
            </label>
          ))}
        </fieldset>
      )}
      {current && selected && (
        <>
          <h3>{t.difference(selected.number)}</h3>
          <TextDiff
            label={t.difference(selected.number)}
            before={formatYaml(current.template)}
            after={formatYaml(selected.template)}
          />
        </>
      )}
    </ActionDialog>
  );
}

function RevisionDetails({ revision, current }: { revision: Revision; current: string }) {
  const images = revision.template.spec?.containers.map(({ image }) => image).join(', ');
  return (
    <span className="muted small">
      {revision.isCurrent && `${current} · `}
      <Age since={revision.createdAt} /> · {revision.cause ?? images}
    </span>
  );
}
