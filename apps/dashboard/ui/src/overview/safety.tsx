import type { BackupList, ServerList, VolumeList } from '#servers-api';
import { formatAge, Status, type Tone } from '../components';
import { defineMessages, useMessages } from '../i18n';
import { ServerNotices } from '../operations/server-notices';
import { hasFailedWith, listGaps, useServersList } from '../servers-api';
import { Link } from '../router';
import { type Polled } from '../use-polled';

const messages = defineMessages({
  en: {
    title: 'Safety',
    problems: 'Problems of the servers',
    backup: 'Last good backup',
    disk: 'Fullest disk',
    volume: 'Fullest volume',
    standby: 'Volumes without a standby',
    certificate: 'Next certificate to expire',
    unknown: 'Unknown',
    none: 'None',
    expired: 'Expired',
    gaps: 'The latest backup is incomplete',
    ago: (age: string) => `${age} ago`,
    within: (time: string) => `in ${time}`,
    full: (server: string, time: string) => `${server} is full in ${time}`,
    noForecast: 'no forecast yet',
    lasts: 'not full within a year',
    unmeasured: (servers: string) => `not measured: ${servers}`,
    failing: (claim: string) => `${claim} has a problem`,
    noBackup: 'Missing',
    loading: 'Checking the servers…',
  },
  zh: {
    title: '安全状况',
    problems: '服务器的问题',
    backup: '最近的可用备份',
    disk: '最满的磁盘',
    volume: '最满的卷',
    standby: '没有备用副本的卷',
    certificate: '最先到期的证书',
    unknown: '未知',
    none: '无',
    expired: '已过期',
    gaps: '最新的备份不完整',
    ago: (age) => `${age} 前`,
    within: (time) => `${time} 后`,
    full: (server, time) => `${server} 将在 ${time} 后写满`,
    noForecast: '暂无预测',
    lasts: '一年内不会写满',
    unmeasured: (servers) => `未测量：${servers}`,
    failing: (claim) => `${claim} 存在问题`,
    noBackup: '缺失',
    loading: '正在检查服务器…',
  },
});

type Words = typeof messages.en;

interface Verdict {
  tone: Tone;
  text: string;
  detail?: string;
}

const dayMs = 86_400_000;
/** A nightly backup may take two hours. */
const freshBackupMs = 26 * 3_600_000;
const msUntil = (time: string): number => Date.parse(time) - Date.now();

function judgeProblems({ problems }: ServerList, t: Words): Verdict {
  return problems.length > 0 ? { tone: 'danger', text: String(problems.length) } : { tone: 'success', text: t.none };
}

function judgeBackups({ items, warnings }: BackupList, t: Words): Verdict {
  const good = items.findLast(({ missingVolumes, problems }) => missingVolumes.length + problems.length === 0);
  const detail = items.slice(-1).flatMap(listGaps).length > 0 ? t.gaps : warnings[0];
  if (!good) return { tone: 'danger', text: warnings.length > 0 ? t.unknown : t.noBackup, detail };
  const ageMs = -msUntil(good.createdAt);
  return { tone: detail || ageMs > freshBackupMs ? 'progress' : 'success', text: t.ago(formatAge(ageMs)), detail };
}

function judgeDisks({ items }: ServerList, t: Words): Verdict | undefined {
  const disks = items.flatMap(({ name: server, disks }) =>
    disks.map((disk) => ({
      ...disk,
      server,
      share: disk.usedBytes / disk.bytes,
      leftMs: disk.fullAt ? msUntil(disk.fullAt) : Infinity,
    })),
  );
  const [fullest] = disks.toSorted((a, b) => b.share - a.share);
  // An emptier disk may be full sooner.
  const [soonest] = disks.toSorted((a, b) => a.leftMs - b.leftMs);
  if (!fullest || !soonest) return undefined;
  const unmeasured = items
    .filter((machine) => machine.disks.length === 0)
    .map(({ name }) => name)
    .join(', ');
  let forecast = fullest.growthBytesPerDay === undefined ? t.noForecast : t.lasts;
  if (soonest.fullAt) forecast = t.full(soonest.server, formatAge(soonest.leftMs));
  let tone: Tone = unmeasured ? 'neutral' : 'success';
  if (fullest.share >= 0.8 || soonest.leftMs < 30 * dayMs) tone = 'progress';
  if (fullest.share >= 0.9 || soonest.leftMs < 7 * dayMs) tone = 'danger';
  const detail = [fullest.server, forecast, unmeasured && t.unmeasured(unmeasured)].filter(Boolean).join(' · ');
  return { tone, text: `${Math.round(fullest.share * 100)} %`, detail };
}

function judgeStandbys({ items }: VolumeList, t: Words, servers?: ServerList): Verdict {
  const isDown = (node: string) => servers?.items.some(({ name, problem }) => name === node && problem);
  // Without a primary, one standby is the only copy.
  const single = items.filter(({ standbys, isPrimaryReady }) => {
    const usable = standbys.filter(({ node, ageSeconds }) => ageSeconds !== null && !isDown(node));
    return usable.length < (isPrimaryReady ? 1 : 2);
  });
  const failing = items.find(({ isPrimaryReady }) => !isPrimaryReady) ?? items.find(({ problem }) => problem);
  const text = single.length > 0 ? `${single.length} / ${items.length}` : t.none;
  if (failing) return { tone: 'danger', text, detail: t.failing(failing.claim) };
  return { tone: single.length > 0 ? 'progress' : 'success', text };
}

function judgeVolumes({ items }: VolumeList, t: Words): Verdict | undefined {
  const shares = items.flatMap(({ claim, bytes, usedBytes }) =>
    usedBytes === undefined ? [] : { claim, share: usedBytes / bytes },
  );
  const [fullest] = shares.sort((a, b) => b.share - a.share);
  if (!fullest) return items.length === 0 ? { tone: 'neutral', text: t.none } : undefined;
  const tone = fullest.share >= 0.9 ? 'danger' : fullest.share >= 0.8 ? 'progress' : 'success';
  return { tone, text: `${Math.round(fullest.share * 100)} %`, detail: fullest.claim };
}

function judgeCertificate({ nextCertificate }: ServerList, t: Words): Verdict | undefined {
  if (!nextCertificate) return undefined;
  const leftMs = msUntil(nextCertificate.expires);
  const text = leftMs > 0 ? t.within(formatAge(leftMs)) : t.expired;
  return { tone: leftMs < 14 * dayMs ? 'danger' : 'success', text, detail: nextCertificate.name };
}

/** Whether the servers and the data are safe. What is unknown is never green, and what the user may not read is left out. */
export function Safety({ namespace }: { namespace: string | undefined }) {
  const t = useMessages(messages);
  const servers = useServersList('servers');
  const backups = useServersList('backups', namespace);
  const volumes = useServersList('volumes', namespace);
  const lists = [servers, backups, volumes];
  if (lists.some((list) => hasFailedWith(list, 404))) return null;
  if (lists.every(({ value, error }) => !value && !error)) return <p className="muted">{t.loading}</p>;
  // The certificates of servers are named `server/purpose`.
  const certificatePage = servers.value?.nextCertificate?.name.includes('/') ? '/servers' : '/domains';

  function tile<T>(title: string, to: string, list: Polled<T>, judge: (value: T, t: Words) => Verdict | undefined) {
    if (hasFailedWith(list, 403)) return null;
    const unknown: Verdict = { tone: 'neutral', text: t.unknown, detail: list.error?.message };
    const { tone, text, detail } = (list.value && !list.error ? judge(list.value, t) : undefined) ?? unknown;
    return (
      <Link className="card tile" to={to}>
        <span className="muted">{title}</span>
        <span className="tile-value">
          <Status tone={tone}>{text}</Status>
        </span>
        <span className="muted small">{detail}</span>
      </Link>
    );
  }
  return (
    <section className="stack safety" aria-label={t.title}>
      <div className="tiles">
        {tile(t.problems, '/servers', servers, judgeProblems)}
        {tile(t.backup, '/backups', backups, judgeBackups)}
        {tile(t.disk, '/servers', servers, judgeDisks)}
        {tile(t.volume, '/volumes', volumes, judgeVolumes)}
        {tile(t.standby, '/volumes', volumes, (list) => judgeStandbys(list, t, servers.value))}
        {tile(t.certificate, certificatePage, servers, judgeCertificate)}
      </div>
      {servers.value && <ServerNotices {...servers.value} />}
    </section>
  );
}
