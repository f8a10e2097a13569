import { useNamespace } from '../cluster';
import { Notice } from '../components';
import { defineMessages, useMessages } from '../i18n';
import { Link } from '../router';
import { hasOutage, useCauses } from './use-causes';

const messages = defineMessages({
  en: {
    outage: 'A component of the cluster is down, so the states on this page may be outdated.',
    details: 'See what is wrong',
  },
  zh: { outage: '集群的某个组件已停止，因此此页面上的状态可能已过时。', details: '查看存在的问题' },
});

/** Every open page asks, and each request makes all servers check themselves. */
const pauseMs = 15_000;

/** Warns during an outage of the control plane. Its style sheet also takes the green from the statuses that follow it. */
export function OutageNotice() {
  const t = useMessages(messages);
  const causes = useCauses({ namespace: useNamespace(), only: 'cluster' }, pauseMs);
  if (!hasOutage(causes)) return null;
  return (
    <div className="outage">
      <Notice kind="warning">
        {t.outage} <Link to="/">{t.details}</Link>
      </Notice>
    </div>
  );
}
