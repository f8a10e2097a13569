import type { ControlPlane } from '../../../src/control-plane/model';
import { ClusterCauses } from '../causes';
import { Notice, Spinner, Status } from '../components';
import { useDashboardApi } from '../dashboard-api';
import { useMessages } from '../i18n';
import { usePageTitle } from '../router/page-title';
import { hasFailedWith } from '../servers-api';
import { RequestError } from '../tools/common/request-error';
import { usePolled } from '../use-polled';
import { Diagram } from './diagram';
import { messages } from './messages';

const pauseMs = 2_000;
/** With the pause, this bounds the age of a picture that looks current, also if the dashboard itself hangs. */
const timeoutMs = 12_000;
const subjectKinds = new Set(['Component', 'Machine', 'Node']);

export function ControlPlanePage() {
  const t = useMessages(messages);
  usePageTitle(t.title);
  const api = useDashboardApi();
  const polled = usePolled(
    (signal) => {
      const options = { signal: AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]) };
      return api.request<ControlPlane>('GET', '/control-plane', options);
    },
    [api],
    () => pauseMs,
  );
  if (hasFailedWith(polled, 403)) return <Notice kind="forbidden" title={t.forbidden} />;
  const { value, error } = polled;
  return (
    <div className="plane-page">
      <div className="page-header">
        <h1>{t.title}</h1>
        <span className="plane-summary" role="status">
          {value && !error && <Summary plane={value} />}
        </span>
        {value?.isOneProcess && <span className="muted">{t.oneProcess}</span>}
      </div>
      {error && <RequestError error={error} />}
      {value && error && <p>{t.lastKnown}</p>}
      {!value && !error && <Spinner label={t.loading} isPage />}
      {value && <Diagram plane={error ? forgetStates(value) : value} />}
      {value && (
        <details className="muted small">
          <summary>{t.legendTitle}</summary>
          <p>{t.legend}</p>
        </details>
      )}
      {(value ?? error) && <ClusterCauses isShown={({ object }) => subjectKinds.has(object.kind)} />}
    </div>
  );
}

function Summary({ plane: { services } }: { plane: ControlPlane }) {
  const t = useMessages(messages);
  const ailing = services.filter(({ health }) => health === 'down' || health === 'degraded');
  const unknown = services.filter(({ health }) => health === 'unknown');
  if (ailing.length + unknown.length === 0) return <Status tone="success">{t.allWorking(services.length)}</Status>;
  const tone = ailing.some(({ health }) => health === 'down') ? 'danger' : 'progress';
  return (
    <>
      {ailing.length > 0 && <Status tone={tone}>{t.notWorking(ailing.map(({ name }) => name).join(', '))}</Status>}
      {unknown.length > 0 && <Status tone="neutral">{t.someUnknown(unknown.length, services.length)}</Status>}
    </>
  );
}

function forgetStates({ services, isOneProcess }: ControlPlane): ControlPlane {
  const health = 'unknown';
  return {
    isOneProcess,
    otherNodes: { ready: 0, total: 0 },
    services: services.map(({ name, replicas }) => ({
      name,
      health,
      replicas: replicas.map((replica) => ({ name: replica.name, health })),
    })),
  };
}
