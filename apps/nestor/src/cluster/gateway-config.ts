import { frontProxyCa } from '#pki';
import { groupsOf, settingsWith } from '#process';
import {
  admissionConfig,
  admissionSettings,
  auditConfig,
  auditSettings,
  encryptionConfig,
  encryptionSettings,
  type GatewayConfig,
  issuersConfig,
  oidcUserSettings,
  parseEnabledPlugins,
  parseFeatureGates,
} from '../../../gateway';
import { type ClusterPki } from './cluster-state';
import { type NetworkPlan } from './network-plan';
import { type ClusterOptions } from './cluster-options';

interface Addresses {
  readonly host: string;
  readonly port: number;
  /** The machine's address for other machines and pods. */
  readonly hostIp: string;
}

/** The configuration of the API server of `nestor up`. @throws SettingsError */
export function gatewayConfigOf(
  { settings = {}, featureGates = [], enabledAdmissionPlugins = [], gatewayWorkers = 0 }: ClusterOptions,
  plan: NetworkPlan,
  pki: ClusterPki,
  { host, port, hostIp }: Addresses,
): GatewayConfig {
  const { apiserver, 'kubelet-client': kubeletClient, 'front-proxy-client': frontProxy } = pki.certificates;
  const ca = pki.ca.certificatePem;
  const issuer = `https://kubernetes.default.svc.${plan.clusterDomain}`;
  return {
    host,
    port,
    tls: { ...apiserver, clientCaPem: ca },
    advertise: { address: host === '0.0.0.0' ? hostIp : host },
    serviceCidrs: [plan.serviceCidr, ...(plan.ipv6 === undefined ? [] : [plan.ipv6.serviceCidr])],
    nodePortRange: plan.nodePortRange,
    featureGates: parseFeatureGates(featureGates),
    enabledPlugins: parseEnabledPlugins(enabledAdmissionPlugins),
    workers: gatewayWorkers,
    admission: admissionConfig(settingsWith(admissionSettings, settings)),
    serviceAccounts: { issuer, keyPem: pki.serviceAccountKeyPem, audiences: [issuer] },
    groupsOf,
    ...issuersConfig(settingsWith(oidcUserSettings, settings)),
    audit: auditConfig(settingsWith(auditSettings, settings)),
    encryption: encryptionConfig(settingsWith(encryptionSettings, settings)),
    agents: () => ({ ...kubeletClient, caPem: ca }),
    frontProxy: {
      caPem: pki.otherCas[frontProxyCa]?.certificatePem ?? '',
      keyPair: () => frontProxy,
    },
  };
}
