import {
  describeNotes,
  describeStep,
  formatMoment,
  formatSpan,
  podColumns,
  type Step,
  summarize,
  type Timeline,
} from '#timeline/texts';
import { Notice, PlainTable, Section, Spinner } from '../components';
import { useDashboardApi } from '../dashboard-api';
import { useMessages } from '../i18n';
import { ApiError, type KubernetesObject, type ResourceType } from '../kubernetes';
import { Link, objectPath } from '../router';
import { usePolled } from '../use-polled';
import { messages } from './messages';

/** Each refresh lists the workload's pods and their events, so a large workload is refreshed less often. */
const pauseAfter = ({ state, podCount }: Timeline): number => (state === 'progressing' ? 2000 : 15_000) + 10 * podCount;

const capitalize = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

/** Which service did what in the latest rollout of a workload. */
export function TimelineTab({ type: { kind }, object }: { type: ResourceType; object: KubernetesObject }) {
  const t = useMessages(messages);
  const api = useDashboardApi();
  const { namespace, name, generation } = object.metadata;
  const { value: timeline, error } = usePolled(
    (signal) => api.request<Timeline>('GET', `/timeline/${namespace}/${kind}/${name}`, { signal }),
    [api, namespace, kind, name, generation],
    pauseAfter,
  );
  if (timeline === undefined) {
    if (error === undefined) return <Spinner label={t.loading} isPage />;
    const isForbidden = error instanceof ApiError && error.code === 403;
    return (
      <Notice kind={isForbidden ? 'forbidden' : 'error'} title={isForbidden ? t.forbidden : t.failed}>
        {error.message}
      </Notice>
    );
  }
  const [headline, ...findings] = summarize(timeline, t);
  return (
    <div className="summary">
      {error && (
        <Notice kind="warning" title={t.outdated}>
          {error.message}
        </Notice>
      )}
      <Section title={t.summaryTitle}>
        <div className="section-note timeline-summary">
          <p className={`timeline-headline ${timeline.state}`}>{headline}</p>
          {findings.length > 0 && <p>{findings.join(' ')}</p>}
          {describeNotes(timeline, t).map((note) => (
            <p key={note} className="muted">
              {note}
            </p>
          ))}
        </div>
      </Section>
      {timeline.steps.length > 0 && <Steps timeline={timeline} />}
      {timeline.pods.length > 0 && <Pods timeline={timeline} />}
    </div>
  );
}

function Steps({ timeline: { request, steps, longestPhase } }: { timeline: Timeline }) {
  const t = useMessages(messages);
  const from = steps[0]!.start.earliest;
  const to = steps.at(-1)!.end.latest;
  return (
    <Section title={t.stepsTitle}>
      <PlainTable columns={[t.startColumn, t.phaseColumn, t.whoColumn, t.whatColumn, t.tookColumn, t.barColumn]}>
        {request && (
          <tr>
            <td className="timeline-time">{formatMoment(request.at)}</td>
            <td>{t.requestPhase}</td>
            <td>{request.manager}</td>
            <td className="prose">{t.request}</td>
            <td />
            <td />
          </tr>
        )}
        {steps.map((step, index) => (
          <tr key={index} className={step.phase === longestPhase ? 'timeline-longest' : undefined}>
            <td className="timeline-time">{formatMoment(step.start)}</td>
            <td>{t[step.phase]}</td>
            <td>{step.service && t[step.service]}</td>
            <td className="prose">
              {describeStep(step, t)}
              {step.problem && <p className="timeline-problem">{step.problem}</p>}
            </td>
            <td className="timeline-time" data-label={t.tookColumn}>
              {formatSpan(step.duration)}
            </td>
            <td className="timeline-track">
              <Bar step={step} from={from} to={to} />
            </td>
          </tr>
        ))}
      </PlainTable>
      <p className="section-note muted timeline-legend">{t.precision}</p>
    </Section>
  );
}

/** The pale part covers all times at which the step may have run. The other cells of the row say the same in words. */
function Bar({ step: { start, end }, from, to }: { step: Step; from: number; to: number }) {
  const percent = (ms: number): string => `${(100 * Math.max(0, ms)) / Math.max(1, to - from)}%`;
  const place = (left: number, right: number) => ({ left: percent(left - from), width: percent(right - left) });
  return (
    <div className="timeline-bar" aria-hidden="true">
      <span className="possible" style={place(start.earliest, end.latest)} />
      {end.earliest >= start.latest && <span style={place(start.latest, end.earliest)} />}
    </div>
  );
}

function Pods({ timeline }: { timeline: Timeline }) {
  const t = useMessages(messages);
  const { pods, podCount, namespace } = timeline;
  const columns = podColumns(timeline);
  return (
    <Section title={pods.length < podCount ? t.somePods(pods.length, podCount) : t.podsTitle}>
      <PlainTable
        columns={[
          t.podColumn,
          t.nodeColumn,
          t.createdColumn,
          ...columns.map((phase) => capitalize(t[phase])),
          t.readyColumn,
        ]}
      >
        {pods.map(({ name, node, created, phases, isDone, duration }) => (
          <tr key={name}>
            <td>
              <Link to={objectPath({ resource: 'pods', namespace, name })}>{name}</Link>
            </td>
            <td data-label={t.nodeColumn}>{node}</td>
            <td className="timeline-time" data-label={t.createdColumn}>
              {formatMoment(created)}
            </td>
            {columns.map((column) => {
              const total = phases.find(({ phase }) => phase === column);
              return (
                <td key={column} className="timeline-time" data-label={t[column]}>
                  {total && formatSpan(total.duration)}
                </td>
              );
            })}
            <td className="timeline-time" data-label={t.readyColumn}>
              {isDone ? formatSpan(duration) : t.notReady}
            </td>
          </tr>
        ))}
      </PlainTable>
    </Section>
  );
}
