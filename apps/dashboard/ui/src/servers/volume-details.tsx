import { useState } from 'react';
import type { Snapshot, Volume } from '#servers-api';
import { Age, Section } from '../components';
import { useDashboardApi } from '../dashboard-api';
import { useMessages } from '../i18n';
import { RowTable, volumeMessages, type VolumeRequest } from '../operations';
import { actionAccess } from '../servers-api';
import { formatBytes } from '../quantity';
import { ActionButton } from '../tools/actions/object-actions';
import { RequestError } from '../tools/common/request-error';
import { Chart } from '../tools/usage/chart';
import { PeriodSelect } from '../tools/usage/usage-charts';
import { usePolled } from '../use-polled';

export function VolumeDetails({ volume, open }: { volume: Volume; open: (request: VolumeRequest) => void }) {
  const t = useMessages(volumeMessages);
  const { claim, standbys, snapshots, hasLoss } = volume;
  const [namespace] = claim.split('/');
  const patchAccess = { verb: 'patch', resource: 'persistentvolumeclaims', namespace };
  const button = (action: VolumeRequest['action'], snapshot?: string) => {
    const access = action === 'expand' ? patchAccess : actionAccess('volumes', action, namespace);
    return <ActionButton label={t[action]} access={access} run={() => open({ action, claim, snapshot })} />;
  };
  const snapshotButtons = ({ name, kind }: Snapshot) => (
    <div className="action-buttons">
      {button('rollback', name)}
      {kind !== 'history' && button('delete-snapshot', name)}
    </div>
  );
  const isLocal = volume.kind === 'local';
  return (
    <>
      <div className="action-buttons">
        {!isLocal && button('snapshot')}
        {button('expand')}
        {standbys.length > 0 && button('promote')}
        {hasLoss && button('accept-loss')}
      </div>
      <UsageChart {...volume} />
      <Section title={t.snapshots}>
        <RowTable
          rows={snapshots.toReversed()}
          rowKey={({ name }) => name}
          empty={isLocal ? t.local : t.none}
          columns={[
            [t.name, ({ name }) => name],
            [t.age, ({ time }) => <Age since={time} />],
            [t.kind, ({ kind }) => t[kind]],
            [t.primary, ({ nodes }) => nodes.join(', ')],
            [t.actions, snapshotButtons],
          ]}
        />
      </Section>
    </>
  );
}

function UsageChart({ claim, usedBytes, isPrimaryReady }: Volume) {
  const t = useMessages(volumeMessages);
  const api = useDashboardApi();
  const [hours, setHours] = useState(24);
  const [namespace, name] = claim.split('/');
  const query = { kind: 'PersistentVolumeClaim', namespace, name, since: `${hours}h` };
  const { value, error } = usePolled<{ items: { time: string; storage: number }[] }>(
    (signal) => api.request('GET', '/history/metrics', { query, signal }),
    [api, claim, hours],
    () => 60_000,
  );
  if (error) return <RequestError error={error} />;
  const samples = value?.items ?? [];
  const now = Date.now() / 1000;
  // The first point makes the axis span the whole period.
  const times = [now - hours * 3600, ...samples.map(({ time }) => Date.parse(time) / 1000), now];
  const values = [null, ...samples.map(({ storage }) => storage), isPrimaryReady ? (usedBytes ?? null) : null];
  const line = { label: t.used, color: '--log-3', values };
  return (
    <>
      <PeriodSelect period={hours} setPeriod={setHours} />
      <Chart title={t.used} times={times} lines={[line]} format={formatBytes} isBinary />
    </>
  );
}
