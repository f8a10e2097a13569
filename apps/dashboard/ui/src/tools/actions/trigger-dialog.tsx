import { useState } from 'react';
import { TextField } from '../../components';
import { defineMessages, useMessages } from '../../i18n';
import { ActionDialog } from './action-dialog';
import { type ActionDialogContext } from './context';
import { manualJobName } from './requests';

const messages = defineMessages({
  en: {
    title: (name: string) => `Run ${name} now`,
    run: 'Run now',
    job: 'Name of the Job',
    done: (name: string) => `The Job ${name} has started.`,
  },
  zh: { title: (name) => `立即运行 ${name}`, run: '立即运行', job: 'Job 名称', done: (name) => `Job ${name} 已启动。` },
});

export function TriggerDialog({ object, requests, onDone, onClose }: ActionDialogContext) {
  const t = useMessages(messages);
  const [job, setJob] = useState(() => manualJobName(object.metadata.name ?? '', Math.random));
  return (
    <ActionDialog
      title={t.title(object.metadata.name ?? '')}
      submit={t.run}
      isDisabled={job === ''}
      onClose={onClose}
      run={async () => {
        await requests.trigger(job);
        onDone(t.done(job));
      }}
    >
      <TextField label={t.job} className="input mono" value={job} maxLength={63} spellCheck={false} onChange={setJob} />
    </ActionDialog>
  );
}
