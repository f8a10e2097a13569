import { eventually } from '../../tools/eventually';
import { type Step, type Team, type TwoTeams } from './step';

/** All that a team leaves in the namespace has `<team>-mark` in its name or text. */
function teamsIn(text: string): string[] {
  return [...new Set(text.match(/(shop|blog)(?=-mark)/g))].sort();
}

async function moveIn({ admin, member }: TwoTeams, team: Team): Promise<void> {
  await admin(`nestor team set ${team} --namespace staging; nestor user grant ${team} --role edit --namespace staging`);
  await member(
    team,
    `tar -c bin | nestor image import - local.test/mark --context ${team} -n staging
     kubectl -n staging run ${team}-mark --image local.test/mark --restart Never --command -- /bin/busybox echo ${team}-mark
     kubectl -n staging create configmap settings --from-literal key=${team}-mark
     kubectl -n staging create ingress web --rule '${team}-mark.${team}.example.com/*=web:80,tls=web-tls'`,
  );
}

/** Waits until each place shows the team's own past, and fails at once if one shows the other team's. */
async function expectOwnPast({ member, signIn }: TwoTeams, team: Team): Promise<void> {
  const browse = await signIn(team);
  const get = (path: string) => () => member(team, `kubectl get --raw '${path}'`);
  const logs = '/apis/logs.nestor.dev/v1alpha1/namespaces/staging';
  const places = {
    logs: get(`${logs}/entries`),
    changes: () => browse('/api/history/changes?namespace=staging'),
    events: () => browse('/api/history/events?namespace=staging&format=csv'),
    certificate: get('/apis/ingress.nestor.dev/v1alpha1/acmecertificates/staging.web-tls'),
  };
  for (const [place, read] of Object.entries(places)) {
    const shown = await eventually(async () => {
      const teams = teamsIn(await read());
      expect({ place, teams }).not.toEqual({ place, teams: [] });
      return teams;
    }, 60_000);
    expect({ place, shown }).toEqual({ place, shown: [team] });
  }
  const { buckets } = JSON.parse(await get(`${logs}/histogram?buckets=1`)()) as { buckets: { counts: object }[] };
  expect(buckets.map(({ counts }) => counts)).toEqual([{ unknown: 1 }]);
}

export const reusedNamespace: Step = {
  name: "gives a namespace's past to its own team only, when the name changes hands and after a restore",
  async run(teams) {
    const { admin, member, random } = teams;
    const [first, second] = random.shuffled<Team>(['shop', 'blog']) as [Team, Team];
    const deleteNamespace = () => admin('kubectl delete namespace staging');
    await moveIn(teams, first);
    await expectOwnPast(teams, first);
    const { url: backup } = JSON.parse(await admin('nestor server backup -o json')) as { url: string };
    await deleteNamespace();

    await moveIn(teams, second);
    await expectOwnPast(teams, second);
    await expect(member(first, `nestor logs mark --context ${first} -n staging`)).rejects.toThrow(
      'cannot get resource',
    );
    await deleteNamespace();

    await admin(`nestor server backup restore ${backup} --namespace staging`);
    await expectOwnPast(teams, first);
    expect(teamsIn(await admin('nestor logs mark -n staging'))).toEqual(['blog', 'shop']);
    await deleteNamespace();
  },
};
