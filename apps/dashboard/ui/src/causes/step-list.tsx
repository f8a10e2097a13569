import { useState } from 'react';
import { Button } from '../components';
import { defineMessages, useMessages } from '../i18n';
import { useAccess } from '../kubernetes-react';
import { Link } from '../router';
import { useSession } from '../session';
import { type DialogAction, findStepAction, needsServers } from './step-actions';
import { type ShownCause, type ShownStep } from './use-causes';

const messages = defineMessages({
  en: {
    administrator: 'ask an administrator',
    terminal: 'in a terminal',
    server: 'as root on a server',
    machine: (name: string) => `as root on ${name}`,
    compose: 'in the folder of docker-compose.yml',
    deletesData: 'deletes data',
    copy: 'Copy',
    copied: 'Copied',
    notCopied: 'Select the text to copy it',
  },
  zh: {
    administrator: '请联系管理员',
    terminal: '在终端中执行',
    server: '在任一服务器上以 root 身份执行',
    machine: (name) => `在 ${name} 上以 root 身份执行`,
    compose: '在 docker-compose.yml 所在的目录中执行',
    deletesData: '会删除数据',
    copy: '复制',
    copied: '已复制',
    notCopied: '请选中文本后复制',
  },
});

export type OpenStep = (action: DialogAction, purpose: string) => void;

/** What a step without `needs` asks of the user. */
const administration = { verb: '*', group: '*', resource: '*' };

/** The steps of a problem in their order, except that the steps which delete data come last. */
export function StepList({ cause: { steps, params }, open }: { cause: ShownCause; open: OpenStep }) {
  const ordered = steps.toSorted((a, b) => Number(a.deletesData ?? false) - Number(b.deletesData ?? false));
  return (
    <ul className="cause-steps">
      {ordered.map((step) => (
        <li key={step.id}>
          <StepControl step={step} params={params} open={open} />
        </li>
      ))}
    </ul>
  );
}

function StepControl({ step, params, open }: { step: ShownStep; params: ShownCause['params']; open: OpenStep }) {
  const t = useMessages(messages);
  const { purpose, needs = administration, deletesData, elsewhere = 'terminal', machine = '' } = step;
  const access = useAccess(needs);
  const { hasServers } = useSession().session;
  if (!access) return purpose;
  const allowed = access.isAllowed ? findStepAction(step, params) : undefined;
  const action = allowed && (hasServers || !needsServers(allowed)) ? allowed : undefined;
  const warning = deletesData && <span className="deletes-data">{t.deletesData}</span>;
  if (action?.type === 'link') return <Link to={action.path}>{purpose}</Link>;
  if (action) {
    return (
      <>
        <Button kind={deletesData ? 'danger' : 'plain'} onClick={() => open(action, purpose)}>
          {purpose}
        </Button>
        {warning}
      </>
    );
  }
  const place = elsewhere === 'machine' ? t.machine(machine) : t[elsewhere];
  return (
    <details>
      <summary>
        {purpose} <span className="muted">· {access.isAllowed ? place : t.administrator}</span>
        {warning}
      </summary>
      <Command text={step.commandLine} />
    </details>
  );
}

function Command({ text }: { text: string }) {
  const t = useMessages(messages);
  const [label, setLabel] = useState<'copy' | 'copied' | 'notCopied'>('copy');
  const copy = (): void => {
    navigator.clipboard.writeText(text).then(
      () => setLabel('copied'),
      () => setLabel('notCopied'),
    );
  };
  return (
    <div className="cause-command">
      <code>{text}</code>
      <Button aria-live="polite" onClick={copy} onBlur={() => setLabel('copy')}>
        {t[label]}
      </Button>
    </div>
  );
}
