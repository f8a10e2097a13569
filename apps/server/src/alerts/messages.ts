import { terminalText } from '#machinery';
import { formatProblem } from '../health/problems';
import { type Alert, causePrefix } from './ledger';

/** Alertmanager resolves an alert that has not been repeated for this long. It must outlast a change of the sender. */
const VALID_MS = 3_600_000;

export function isAlertmanager({ pathname }: URL): boolean {
  return pathname.endsWith('/api/v2/alerts');
}

/** Alertmanager identifies an alert by its labels, and notifies only about changes. */
export function alertmanagerMessage(cluster: string, alerts: readonly Alert[], nextCheckAt: number): object[] {
  return alerts.map(({ id, summary, nextStep, since, isResolved, changedAt }) => ({
    labels: {
      alertname: id.startsWith(causePrefix) ? 'NestorWorkloadProblem' : 'NestorClusterProblem',
      severity: 'critical',
      cluster,
      problem: id,
    },
    annotations: { summary, description: nextStep },
    startsAt: new Date(since).toISOString(),
    endsAt: new Date(isResolved ? changedAt : nextCheckAt + VALID_MS).toISOString(),
  }));
}

export function describeAlert(alert: Alert): string {
  return alert.isResolved ? `RESOLVED: ${alert.summary}` : `PROBLEM: ${formatProblem(alert)}`;
}

/** The lines may quote users, whose text must not become a mention, a labelled link, formatting or another line. */
export function slackMessage(cluster: string, lines: readonly string[]): object {
  const escape = (line: string): string =>
    terminalText(line)
      .replaceAll('&', '&amp;')
      .replaceAll('<', '&lt;')
      .replaceAll('>', '&gt;')
      // Other chats that take Slack's format act on a bare `@channel` and on Markdown links. A zero-width space breaks both.
      .replace(/(?<![a-z\d])@|\](?=\()/gi, '$&\u200b');
  const text = [`Nestor cluster ${cluster}`, ...lines].map(escape).join('\n');
  return { text, mrkdwn: false, unfurl_links: false, unfurl_media: false };
}
