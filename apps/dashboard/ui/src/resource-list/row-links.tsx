import { Icon } from '../components';
import { defineMessages, useMessages } from '../i18n';
import { Link } from '../router';

const messages = defineMessages({
  en: { logs: 'Show logs', terminal: 'Open a shell' },
  zh: { logs: '查看日志', terminal: '打开终端' },
});

export type LinkedTab = 'logs' | 'terminal';

const [ofPods, ofWorkloads]: (readonly LinkedTab[])[] = [['logs', 'terminal'], ['logs']];
const workloads = new Set(['deployments.apps', 'statefulsets.apps', 'daemonsets.apps', 'jobs.batch']);

/** The result is the same array each time, so that rows do not render again. */
export function linkedTabsOf(resource: string): readonly LinkedTab[] | undefined {
  return resource === 'pods' ? ofPods : workloads.has(resource) ? ofWorkloads : undefined;
}

/** A button that opens a tab of the object at `path`. */
export function TabLink({ path, tab, tabIndex }: { path: string; tab: LinkedTab; tabIndex?: number }) {
  const t = useMessages(messages);
  return (
    <Link className="tab-link" to={`${path}/${tab}`} title={t[tab]} aria-label={t[tab]} tabIndex={tabIndex}>
      <Icon name={tab} />
    </Link>
  );
}
