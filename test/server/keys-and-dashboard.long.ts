/** @needs root nats postgres */
import { decodeProtectedHeader } from 'jose';
import { eventually } from '../tools/eventually';
import { signInFromLaptop } from './laptop';
import { ServersLab, START_MS } from './servers-lab';

jest.setTimeout(2 * START_MS);

describe('the keys and the dashboard of two servers', () => {
  let lab: ServersLab;
  const sh = (command: string): Promise<string> => lab.sh('host1', command);
  const readSecret = async (host: string, namespace = 'shop'): Promise<string> =>
    atob(await lab.sh(host, `kubectl get secret db -n ${namespace} -o jsonpath={.data.password}`));
  const createToken = (): Promise<string> => sh('kubectl create token default');
  const useToken = (host: string, token: string): Promise<string> =>
    lab.sh(host, `curl -fsSk -H 'Authorization: Bearer ${token.trim()}' https://127.0.0.1:6443/api`);

  beforeAll(async () => {
    lab = await ServersLab.create(3);
    await lab.formCluster('--runtime fake', ['host1', 'host2']);
    await sh(
      'kubectl create namespace shop; kubectl create secret generic db -n shop --from-literal password=swordfish',
    );
  });
  afterAll(() => lab?.destroy());

  it('signs with RS256 after one command, and accepts earlier tokens', async () => {
    const earlier = await createToken();
    await sh('nestor server config set components.gateway.SERVICE_ACCOUNT_ALGORITHM=RS256');
    const tokens = [earlier, await createToken()];
    expect(tokens.map((token) => decodeProtectedHeader(token).alg)).toEqual(['ES256', 'RS256']);
    for (const token of tokens) await useToken('host2', token);
  });

  it('leads a permitted user to the one dashboard through either server', async () => {
    const kubeconfig = await sh('nestor user add ann --role view');
    await expect(signInFromLaptop(lab, 'host3', kubeconfig)).rejects.toThrow(
      /cannot post path.*An administrator can allow/,
    );
    await sh(`kubectl create clusterrole dashboard --verb get,post --non-resource-url /nestor/v1/dashboard
      kubectl create clusterrolebinding dashboard --clusterrole dashboard --group system:serviceaccounts:nestor-users`);
    // More connections than a server takes at once, so each one must be released.
    for (const address of ['10.0.0.11', '10.0.0.12'])
      expect(await signInFromLaptop(lab, 'host3', kubeconfig.replace('10.0.0.11', address), 70)).toContain(
        'nestor-users:ann',
      );
    expect(await lab.sh('host2', 'ss -Hltn sport = 8443')).toBe('');
  });

  it('opens tunnels only with credentials, and only to servers', async () => {
    const upgrade = (rest: string): Promise<string> =>
      sh(`curl -sSk -m 10 --http1.1 -H 'Connection: Upgrade' -H 'Upgrade: tcp' ${rest}`);
    const url = 'https://10.0.0.11:6443/nestor/v1/dashboard';
    const pair = '/var/lib/nestor/server/pki/authority/admin';
    expect(await upgrade('https://10.0.0.11:9345/dashboard/tunnel')).toContain("needs an administrator's certificate");
    expect(await upgrade(url)).toMatch(/"code":40[13]/);
    expect(await upgrade(`--cert ${pair}.crt --key ${pair}.key ${url}?server=10.0.0.13`)).toContain(
      'no server at 10.0.0.13',
    );
  });

  it('has the keys on a joined server, and after a partial and a full restore', async () => {
    expect(await readSecret('host2')).toBe('swordfish');
    const token = await createToken();
    const backup = `${lab.directory}/backup`;
    await sh(`nestor server backup; cp $(ls -S /var/lib/nestor-backups/nestor-* | head -1) ${backup}
      nestor server backup restore ${backup} -n shop --as copy`);
    expect(await readSecret('host1', 'copy')).toBe('swordfish');
    for (const host of ['host1', 'host2']) await lab.crash(host);
    await lab
      .start('host3', `exec nestor server restore ${backup} --address 10.0.0.13 --foreground`)
      .printed(/ is ready/);
    expect(await readSecret('host3')).toBe('swordfish');
    await eventually(() => useToken('host3', token));
  });

  it("does not start with a user's encryption configuration that lacks the cluster's key", async () => {
    await lab.crash('host2');
    await lab.boot('host2');
    const start = `cd /var/lib/nestor; grep -v aesgcm server/pki/authority/encryption.yaml >../own.yaml
      echo 'components: { gateway: { ENCRYPTION_PROVIDER_CONFIG: /var/lib/own.yaml } }' >cluster.yaml; nestor server run`;
    await expect(lab.sh('host2', start)).rejects.toThrow("lacks the key that has encrypted this cluster's Secrets");
  });
});
