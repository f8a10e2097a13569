import { Notice } from '../../components';
import { defineMessages, useMessages } from '../../i18n';
import { hasFailedWith, useServersList } from '../../servers-api';

const messages = defineMessages({
  en: {
    dashboard:
      'The dashboard moves to another server, which can interrupt the drain. If this page loses its connection, open the dashboard again (nestor dashboard) and repeat the drain.',
    staying: 'These volumes have no standby. Their pods cannot run until you uncordon the node:',
    moving: 'Do not switch the machine off until these volumes have moved to a standby:',
    unknown: 'The volumes of this node are unknown:',
  },
  zh: {
    dashboard:
      '仪表板将迁移到另一台服务器，排空可能因此中断。如果此页面断开连接，请重新打开仪表板（nestor dashboard）并再次排空。',
    staying: '以下卷没有备用副本。解除封锁之前，使用它们的 Pod 无法运行：',
    moving: '以下卷迁移到备用副本之前，请勿关闭此机器：',
    unknown: '无法获知此节点上的卷：',
  },
});

/** The dashboard runs on the primary of this volume. */
const databaseClaim = 'kube-system/nestor-database';

/** What a drain means for the volumes that are on the node now. */
export function DrainVolumes({ node }: { node: string }) {
  const t = useMessages(messages);
  const list = useServersList('volumes');
  const volumes = list.value?.items.filter(({ primary }) => primary === node) ?? [];
  const moving = volumes.filter(({ standbys }) => standbys.length > 0).map(({ claim }) => claim);
  const staying = volumes.map(({ claim }) => claim).filter((claim) => ![...moving, databaseClaim].includes(claim));
  return [
    moving.includes(databaseClaim) && t.dashboard,
    staying.length > 0 && `${t.staying} ${staying.join(', ')}`,
    moving.length > 0 && `${t.moving} ${moving.join(', ')}`,
    list.error && !hasFailedWith(list, 404) && `${t.unknown} ${list.error.message}`,
  ].map((text) => text && <Notice key={text} kind="warning" title={text} />);
}
