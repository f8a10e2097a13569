import { missingInEngine } from './engine-notes';

const settings = {
  REGISTRY_MIRRORS: ['https://mirror.example'],
  INSECURE_REGISTRIES: ['r.example:5000', '10.0.0.0/8'],
  REGISTRY_CA_FILE: undefined,
  REGISTRY_CERTS_DIR: undefined,
};
const env = { https_proxy: 'http://proxy.example' };

it('names each setting that the engine lacks, and where to set it', () => {
  expect(missingInEngine(settings, env, {})).toEqual([
    expect.stringMatching(/r\.example:5000 has no effect.*"insecure-registries"/),
    expect.stringMatching(/10\.0\.0\.0\/8 has no effect/),
    expect.stringMatching(/mirror\.example has no effect.*"registry-mirrors"/),
    expect.stringMatching(/^HTTPS_PROXY has no effect/),
  ]);
});

it('has no note for what the engine has as well', () => {
  const RegistryConfig = {
    Mirrors: ['https://mirror.example/'],
    InsecureRegistryCIDRs: ['10.0.0.0/8'],
    IndexConfigs: { 'r.example:5000': { Secure: false } },
  };
  expect(missingInEngine(settings, env, { HttpsProxy: env.https_proxy, RegistryConfig })).toEqual([]);
});
