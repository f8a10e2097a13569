import { useMemo, useState } from 'react';
import { nameOfType } from '../cluster';
import { Check, Notice, Section, Spinner, Tabs } from '../components';
import { useMessages } from '../i18n';
import { type Discovery, type KubernetesObject } from '../kubernetes';
import { useCluster } from '../kubernetes-react';
import { BlockView } from '../object/details/block-view';
import { link, type Value } from '../object/details/model';
import { Link, navigate, type ReleaseAddress, releasePath, replaceQuery, useLocation } from '../router';
import { usePageTitle } from '../router/page-title';
import { TextDiff } from '../tools/diff/text-diff';
import { parseManifests, toYaml } from '../tools/yaml/manifests';
import { messages } from './messages';
import { chartName, mergeValues, type Release, type Revision, revisionsOf } from './release';
import { NoRevisions, RevisionStatus, RevisionTable } from './revision-table';
import { useRelease, useReleaseSecrets } from './use-releases';

const tabs = ['summary', 'values', 'manifest', 'history'] as const;

/** One release, in its latest revision or in the one that the address names. */
export function ReleasePage({ namespace, name, tab }: ReleaseAddress) {
  const t = useMessages(messages);
  usePageTitle(`${name} · Helm`);
  const { query } = useLocation();
  const feed = useReleaseSecrets(namespace, name);
  const revisions = revisionsOf(feed?.items.map(({ object }) => object) ?? []);
  const revision = revisions.find(({ number }) => String(number) === query.get('revision')) ?? revisions[0];
  if (!revision) return <NoRevisions feed={feed} title={t.gone(name)} />;

  const selected = tabs.find((id) => id === tab) ?? 'summary';
  const select = (id: string) =>
    navigate(releasePath({ namespace, name, tab: id }) + location.search, { replace: true });
  const previous = revisions[revisions.indexOf(revision) + 1];
  return (
    <div className="object-page">
      <nav className="breadcrumb" aria-label={t.path}>
        <Link to="/helm">{t.title}</Link>
      </nav>
      <div className="page-header">
        <h1>{name}</h1>
        <span className="muted">{namespace}</span>
        <RevisionStatus revision={revision} />
        <span className="spacer" />
        <select
          className="input revision-choice"
          aria-label={t.revision}
          value={revision.number}
          onChange={(event) => replaceQuery({ revision: event.target.value })}
        >
          {revisions.map(({ number }) => (
            <option key={number} value={number}>{`${t.revision} ${number}`}</option>
          ))}
        </select>
      </div>
      <Tabs label={t.tabs} tabs={tabs.map((id) => ({ id, label: t[id] }))} selected={selected} onSelect={select}>
        {selected === 'history' ? (
          <RevisionTable revisions={revisions} isHistory />
        ) : (
          <RevisionView tab={selected} revision={revision} previous={previous} />
        )}
      </Tabs>
    </div>
  );
}

interface RevisionViewProps {
  tab: 'summary' | 'values' | 'manifest';
  revision: Revision;
  previous: Revision | undefined;
}

function RevisionView({ tab, revision, previous }: RevisionViewProps) {
  const t = useMessages(messages);
  const { value: release, error } = useRelease(revision);
  if (error) return <Notice kind="error" title={t.unreadable(error.message)} />;
  if (!release) return <Spinner label={t.loading} isPage />;
  return (
    <div className="summary">
      {tab === 'summary' && <Summary release={release} namespace={revision.namespace} />}
      {tab === 'values' && <ValuesView release={release} revision={revision} previous={previous} />}
      {tab === 'manifest' && <TextCard title={t.manifest} text={release.manifest ?? ''} />}
    </div>
  );
}

function objectRows(manifest: string, releaseNamespace: string, discovery: Discovery): Value[][] {
  return parseManifests(manifest).flatMap(({ value }) => {
    const object = value as Partial<KubernetesObject> | undefined;
    if (!object?.metadata) return [];
    const { name, namespace = releaseNamespace } = object.metadata;
    const type = discovery.forObject(object);
    return [[object.kind, type ? link(nameOfType(type), type.isNamespaced ? namespace : undefined, name) : name]];
  });
}

function Summary({ release, namespace }: { release: Release; namespace: string }) {
  const t = useMessages(messages);
  const { discovery } = useCluster();
  const { info = {}, chart, manifest = '' } = release;
  const rows = useMemo(() => objectRows(manifest, namespace, discovery), [manifest, namespace, discovery]);
  const facts = [
    [t.chart, chartName(release)],
    [t.appVersion, chart?.metadata?.appVersion],
    [t.updated, info.last_deployed && new Date(info.last_deployed).toLocaleString()],
    [t.description, info.description],
  ] as const;
  return (
    <>
      <BlockView block={{ title: t.summary, facts }} />
      <BlockView block={{ title: t.objects, columns: [t.kind, t.name], rows }} />
      {info.notes && <TextCard title={t.notes} text={info.notes} />}
    </>
  );
}

function ValuesView({ release, revision, previous }: Omit<RevisionViewProps, 'tab'> & { release: Release }) {
  const t = useMessages(messages);
  const [hasDefaults, setDefaults] = useState(false);
  const former = useRelease(previous);
  const textOf = ({ chart, config }: Release): string => {
    const values = hasDefaults ? mergeValues(chart?.values ?? {}, config ?? {}) : (config ?? {});
    return Object.keys(values).length > 0 ? toYaml(values) : '';
  };
  const changes = previous && t.changes(previous.number, revision.number);
  return (
    <>
      <Check label={t.withDefaults} isChecked={hasDefaults} onChange={setDefaults} />
      <TextCard title={t.values} text={textOf(release) || t.noValues} />
      {changes && (
        <div className="stack">
          <h2>{changes}</h2>
          {former.error && <Notice kind="error" title={t.unreadable(former.error.message)} />}
          {former.value && <TextDiff label={changes} before={textOf(former.value)} after={textOf(release)} />}
        </div>
      )}
    </>
  );
}

function TextCard({ title, text }: { title: string; text: string }) {
  return (
    <Section title={title}>
      <pre className="section-note plain-text">{text}</pre>
    </Section>
  );
}
