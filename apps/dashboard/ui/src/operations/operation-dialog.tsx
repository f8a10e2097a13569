import { type ReactNode, useEffect, useId, useState } from 'react';
import { Button, Dialog, Notice, Status, TextField } from '../components';
import { defineMessages, useMessages } from '../i18n';
import { ApiError, type KubernetesClient } from '../kubernetes';
import { useCluster } from '../kubernetes-react';
import { RequestError } from '../tools/common/request-error';
import { type Run, useOperation } from './use-operation';

const messages = defineMessages({
  en: {
    close: 'Close',
    showPlan: 'Show plan',
    plan: 'Plan (nothing has changed yet)',
    planChanged: 'The plan has changed since it was shown, so nothing was done. Check the new plan, and confirm again.',
    progress: 'Progress',
    confirm: (name: string) => `Type ${name} to confirm`,
    running: 'Running. It continues if you close this dialog.',
    done: 'Done',
    failed: 'Failed',
    unknown: 'The connection ended without a result. Check the history before you try again.',
  },
  zh: {
    close: '关闭',
    showPlan: '显示计划',
    plan: '计划（尚未做任何更改）',
    planChanged: '计划在显示之后已发生变化，因此未执行任何操作。请检查新计划并再次确认。',
    progress: '进度',
    confirm: (name) => `输入 ${name} 以确认`,
    running: '正在执行。关闭此对话框后仍会继续。',
    done: '已完成',
    failed: '失败',
    unknown: '连接已中断，结果未知。请先查看历史再重试。',
  },
});

interface OperationDialogProps {
  title: string;
  /** The label of the button that applies it. */
  submit: string;
  /** Gets a POST, and responds with a Status or with one `Progress` a line. */
  path: string;
  /** By default the Kubernetes API. */
  client?: Pick<KubernetesClient, 'send'>;
  body?: object;
  /** The same body must first succeed with `dryRun: true`. If that run reports a digest, the server applies only the plan that it showed. */
  hasPlan?: boolean;
  /** Whether the dry run starts when the dialog opens. By default it does if there are no `children`. */
  plansAtOnce?: boolean;
  /** For an action that can lose data: the name that the user must type. */
  confirmName?: string;
  onClose: () => void;
  /** The fields that `body` is made from. */
  children?: ReactNode;
}

/** Runs an action on the server: shows its plan, asks for confirmation, and shows its progress and result. */
export function OperationDialog(props: OperationDialogProps) {
  const { title, submit, path, body = {}, hasPlan = false, confirmName, onClose, children } = props;
  const t = useMessages(messages);
  const cluster = useCluster();
  const form = useId();
  const dryRun = useOperation(props.client ?? cluster.client, path);
  const { run, start } = useOperation(props.client ?? cluster.client, path);
  const [plannedRequest, setPlannedRequest] = useState<string>();
  const [appliedRequest, setAppliedRequest] = useState<string>();
  const [typed, setTyped] = useState('');

  const request = JSON.stringify([path, body]);
  // A server that refuses a changed plan sends the new one, which takes the place of a dry run.
  const newPlan: Run | undefined =
    run?.isPlanChanged && appliedRequest === request ? { ...run, state: 'done' } : undefined;
  const plan = plannedRequest === request ? dryRun.run : newPlan;
  const isEditable = !run || run.state === 'failed';
  const needsPlan = hasPlan && plan?.state !== 'done';
  const needsName = !needsPlan && confirmName !== undefined;
  const showPlan = (): void => {
    setPlannedRequest(request);
    void dryRun.start({ ...body, dryRun: true });
  };
  const apply = (): void => {
    // An attempt that fails may have changed something, so the next one needs a new plan.
    setPlannedRequest(undefined);
    setAppliedRequest(request);
    setTyped('');
    void start({ ...body, planDigest: plan?.planDigest });
  };
  useEffect(() => {
    if (hasPlan && (props.plansAtOnce ?? !children)) showPlan();
  }, []);

  const actions = (
    <>
      <Button onClick={onClose}>{t.close}</Button>
      {isEditable && (
        <Button
          type="submit"
          form={form}
          kind={needsName ? 'danger' : 'primary'}
          isBusy={plan?.state === 'running'}
          disabled={needsName && typed !== confirmName}
        >
          {needsPlan ? t.showPlan : submit}
        </Button>
      )}
    </>
  );
  return (
    <Dialog title={title} onClose={onClose} actions={actions}>
      <form
        id={form}
        className="stack"
        onSubmit={(event) => {
          event.preventDefault();
          if (needsPlan) showPlan();
          else apply();
        }}
      >
        {isEditable && children}
        {plan?.isPlanChanged && <Notice kind="warning" title={t.planChanged} isAlert />}
        {plan ? (
          <Output title={t.plan} run={plan} />
        ) : (
          run && !run.isPlanChanged && <Output title={t.progress} run={run} />
        )}
        {isEditable && needsName && <TextField label={t.confirm(confirmName)} value={typed} onChange={setTyped} />}
        <p role="status">
          {run?.state === 'running' && <Status tone="progress">{t.running}</Status>}
          {run?.state === 'done' && <Status tone={run.warnings.length > 0 ? 'progress' : 'success'}>{t.done}</Status>}
        </p>
      </form>
    </Dialog>
  );
}

function Output({ title, run: { state, lines, warnings, error } }: { title: string; run: Run }) {
  const t = useMessages(messages);
  if (state === 'failed' && error instanceof ApiError) return <RequestError error={error} />;
  return (
    <>
      <h3>{title}</h3>
      <pre className="plain-text" role="log" aria-label={title} tabIndex={0}>
        {lines.join('\n')}
      </pre>
      {warnings.map((warning, index) => (
        <Notice key={index} kind="warning" title={warning} />
      ))}
      {(state === 'failed' || state === 'unknown') && (
        <Notice kind="error" title={t[state]} isAlert>
          {error?.message}
        </Notice>
      )}
    </>
  );
}
