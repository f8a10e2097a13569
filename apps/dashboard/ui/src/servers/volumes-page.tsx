import { useState } from 'react';
import type { ObjectRef } from '#diagnosis';
import type { Standby, UnclaimedData, Volume } from '#servers-api';
import { ClusterCauses } from '../causes';
import { useNamespace } from '../cluster';
import { Age, formatAge, onDemand, Section, Status } from '../components';
import { useMessages } from '../i18n';
import { RowTable, VolumeDialog, volumeMessages, type VolumeRequest } from '../operations';
import { actionAccess, useServersList } from '../servers-api';
import { formatBytes } from '../quantity';
import { Link, useLocation } from '../router';
import { ActionButton } from '../tools/actions/object-actions';
import { PolledPage } from './polled-page';

const VolumeDetails = onDemand(async () => (await import('./volume-details')).VolumeDetails);

/** All volumes, or with `?claim=namespace/name` one of them. */
export function VolumesPage() {
  const t = useMessages(volumeMessages);
  const namespace = useNamespace();
  const chosen = useLocation().query.get('claim');
  const scope = chosen?.split('/')[0] ?? namespace;
  const list = useServersList('volumes', scope);
  // The dialog outlives the row that has opened it.
  const [request, setRequest] = useState<VolumeRequest>();
  const isShown = ({ claim }: { claim?: string }) => !chosen || claim === chosen;
  const isSubject = ({ kind, namespace: own, name }: ObjectRef) =>
    (kind === 'PersistentVolumeClaim' && isShown({ claim: `${own}/${name}` })) ||
    (kind === 'ClaimData' && isShown({ claim: name }));
  const volume = list.value?.items.find(({ claim }) => claim === chosen);
  return (
    <PolledPage
      title={chosen ?? t.title}
      list={list}
      problems={
        <ClusterCauses namespace={scope} isDiagnosed={chosen !== null} isShown={({ object }) => isSubject(object)} />
      }
    >
      {({ items, unclaimed }) => (
        <>
          <VolumeTable volumes={items.filter(isShown)} />
          {volume && <VolumeDetails volume={volume} open={setRequest} />}
          {unclaimed.some(isShown) && <UnclaimedTable rows={unclaimed.filter(isShown)} open={setRequest} />}
          {request && <VolumeDialog {...request} onClose={() => setRequest(undefined)} />}
        </>
      )}
    </PolledPage>
  );
}

function VolumeTable({ volumes }: { volumes: readonly Volume[] }) {
  const t = useMessages(volumeMessages);
  const usage = ({ usedBytes, bytes, isPrimaryReady }: Volume) =>
    `${usedBytes === undefined || !isPrimaryReady ? t.unknown : formatBytes(usedBytes)} / ${formatBytes(bytes)}`;
  const server = ({ primary, movingTo, isPrimaryReady, cause, problem }: Volume) => {
    const place = movingTo ? `${primary} → ${movingTo}` : primary;
    // A problem of the catalogue is explained above the table, in the user's language.
    const trouble = cause ? t.failing : problem;
    const state = isPrimaryReady ? trouble : t.notReady;
    const tone = cause?.severity === 'warning' ? 'progress' : 'danger';
    return state ? <Status tone={tone}>{`${place}: ${state}`}</Status> : place;
  };
  const copy = ({ node, ageSeconds, isReady }: Standby) => {
    if (isReady === false) return `${node} (${t.notReady})`;
    return `${node} (${ageSeconds === null ? t.noCopy : formatAge(ageSeconds * 1000)})`;
  };
  return (
    <div className="card">
      <RowTable
        rows={volumes}
        rowKey={({ volume }) => volume}
        empty={t.noVolumes}
        columns={[
          [t.claim, ({ claim }) => <Link to={`/volumes?claim=${claim}`}>{claim}</Link>],
          [t.used, usage],
          [t.primary, server],
          [t.standbys, ({ standbys }) => standbys.map(copy).join(', ') || <Status tone="progress">{t.none}</Status>],
          [t.snapshots, ({ snapshots }) => snapshots.length],
        ]}
      />
    </div>
  );
}

function UnclaimedTable({ rows, open }: { rows: readonly UnclaimedData[]; open: (request: VolumeRequest) => void }) {
  const t = useMessages(volumeMessages);
  const access = (claim: string) => actionAccess('volumes', 'undelete', claim.split('/')[0]);
  const undelete = ({ claim, volume, state }: UnclaimedData) =>
    claim && state !== 'superseded' ? (
      <ActionButton label={t.undelete} access={access(claim)} run={() => open({ action: 'undelete', claim, volume })} />
    ) : (
      <code>nestor volume adopt {volume}</code>
    );
  return (
    <Section title={t.unclaimed}>
      <RowTable
        rows={rows}
        rowKey={({ volume }) => volume}
        empty={t.none}
        columns={[
          [t.claim, ({ claim, volume }) => claim ?? volume],
          [t.state, ({ state }) => state],
          [t.age, ({ deletedAt }) => <Age since={deletedAt} />],
          [t.size, ({ size }) => size],
          [t.primary, ({ nodes }) => nodes.join(', ')],
          [t.actions, undelete],
        ]}
      />
    </Section>
  );
}
