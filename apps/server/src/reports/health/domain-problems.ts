import { createProblem, type Problem, quote } from '#diagnosis';
import { systemClock } from '#machinery';
import { type ClusterFacts } from './cluster-facts';
import { type Finding } from './findings';
import { type ApiObjects } from './observations';

const EXPIRY_WARNING_MS = 14 * 24 * 3600_000;

/** The certificates of domains that should have been renewed by now. */
export function findDomainProblems(facts: ClusterFacts, { certificates = [] }: ApiObjects): Finding[] {
  const now = systemClock.now();
  return certificates.flatMap(({ spec, status: { certificate, problem: error } }) => {
    if (certificate === undefined) return [];
    const renewAt = Date.parse(certificate.renewAt);
    const notAfter = Date.parse(certificate.notAfter);
    const overdueAt = Math.max((renewAt + notAfter) / 2, notAfter - EXPIRY_WARNING_MS);
    if (now < (error === undefined ? overdueAt : renewAt)) return [];
    const secret = { apiVersion: 'v1', kind: 'Secret', namespace: spec.namespace, name: spec.secretName };
    const time = certificate.notAfter;
    const details = { severity: now < notAfter ? 'warning' : 'critical', evidence: quote('error', error) } as const;
    let problem: Problem;
    if (certificate.isForeign) problem = createProblem('domain-certificate-foreign', secret, { time }, details);
    else if (error !== undefined) problem = createProblem('domain-certificate-failing', secret, { time }, details);
    else
      problem = createProblem('domain-certificate-overdue', secret, { time, ...facts.describeLog('ingress') }, details);
    return { key: `certificates/${spec.namespace}/${spec.secretName}`, problem };
  });
}
