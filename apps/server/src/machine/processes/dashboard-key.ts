import { join } from 'node:path';
import { type ServerDirectory } from '#cluster';
import { writeFileAtomically } from '#host';
import { createCa, issueCertificate } from '#pki';

/** The name in the certificate that the dashboard and the ingress show each other. */
export const dashboardPeerName = 'nestor-dashboard';

export const dashboardKeyFile = ({ server }: ServerDirectory): string => join(server, 'dashboard-ingress.pem');

/**
 * Writes a key, its certificate and their CA, in this order. The key goes into a Secret, so it has a CA of its own: it is no identity in
 * the API, and a rotation of the cluster's CA does not concern it.
 */
export async function createDashboardKey(directory: ServerDirectory): Promise<void> {
  const ca = await createCa(`${dashboardPeerName}-ca`, Date.now());
  const { keyPem, certificatePem } = await issueCertificate(
    ca,
    { commonName: dashboardPeerName, dnsNames: [dashboardPeerName], usages: ['server', 'client'], days: 3650 },
    Date.now(),
  );
  await writeFileAtomically(dashboardKeyFile(directory), [keyPem, certificatePem, ca.certificatePem].join('\n'));
}
