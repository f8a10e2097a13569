import { type SettingsTable } from '#process';

/** How a node gets its images. The proxy is in HTTPS_PROXY, HTTP_PROXY and NO_PROXY, as for other programs. */
export const pullSettings = {
  REGISTRY_MIRRORS: {
    kind: 'list',
    optional: true,
    help: 'mirrors to try before a registry: quay.io=https://mirror.example; a URL alone is for Docker Hub',
  },
  INSECURE_REGISTRIES: {
    kind: 'list',
    optional: true,
    help: 'registries (host:port) and networks (CIDR) that may use HTTP or any certificate',
  },
  REGISTRY_CA_FILE: { kind: 'file', optional: true, help: "CAs of registries and proxies, besides the system's" },
  REGISTRY_CERTS_DIR: {
    kind: 'path',
    optional: true,
    help: 'certificates for each registry, in the layout of /etc/docker/certs.d',
  },
  DOCKER_LOGINS: {
    kind: 'bool',
    default: 'true',
    help: 'whether all pods may pull with the logins of docker login and podman login',
  },
  IMAGE_CREDENTIAL_PROVIDER_CONFIG: {
    kind: 'path',
    optional: true,
    help: "the kubelet's CredentialProviderConfig, or a directory of them",
  },
  IMAGE_CREDENTIAL_PROVIDER_BIN_DIR: {
    kind: 'path',
    optional: true,
    needs: 'IMAGE_CREDENTIAL_PROVIDER_CONFIG',
    help: 'directory with the programs of the credential providers',
  },
  PREFER_LOCAL_IMAGES: {
    kind: 'bool',
    default: 'false',
    help: 'whether pods with the pull policy Always use an image that was built or loaded on the node, instead of pulling it; nestor up and nestor server default to true',
  },
} as const satisfies SettingsTable;
