// What docs/reference/deleting.md says, as a state machine. A mark is the name of a ConfigMap in the store, or of a local volume.

type Marks = readonly string[];
export type Host = 'host1' | 'host2';
type Data = Readonly<Record<'store' | Host, Marks>>;

export interface State extends Data {
  readonly first: 'empty' | 'up' | 'stopped' | 'server';
  readonly second: 'empty' | 'server' | 'worker';
  /** The restored volumes of host2, which host1 has until it joins. */
  readonly held: Marks;
  readonly snapshot?: Data;
  readonly backup?: Data;
}

export interface Step {
  readonly host: Host;
  /** Arguments of `nestor`. The test fills in the words in capitals. */
  readonly command: string;
  readonly when: (state: State) => boolean;
  readonly effect: (state: State) => Partial<State>;
  /** The command must fail with this message. */
  readonly refusal?: RegExp;
  /** The command may fail with this message if it has already done its work. */
  readonly done?: RegExp;
}

export const initialState: State = { first: 'empty', second: 'empty', store: [], host1: [], host2: [], held: [] };

const nothing = (): Partial<State> => ({});
const dataOf = ({ store, host1, host2, second }: State): Data => ({
  store,
  host1,
  host2: second === 'server' ? host2 : [],
});
const isLocal = ({ first }: State): boolean => first === 'up' || first === 'stopped';
const isAlone = ({ first, second }: State): boolean => first === 'server' && second === 'empty';
const mayJoin = (state: State): boolean => isAlone(state) && !state.held.some((mark) => state.host2.includes(mark));
const on =
  (host: Host) =>
  (command: string, when: Step['when'], effect: Step['effect'], more?: Partial<Step>): Step => ({
    host,
    command,
    when,
    effect,
    ...more,
  });
const [host1, host2] = [on('host1'), on('host2')];

const noServer = { done: /there is no server/ };
const hasVolumes = { refusal: /has the data of local volumes/ };
const reset = 'node reset --data-dir /var/lib/nestor --cluster-name none';

export const steps: readonly Step[] = [
  host1(
    'up --detach --runtime fake',
    ({ first }) => first === 'empty' || first === 'stopped',
    () => ({ first: 'up' }),
  ),
  host1(
    'down',
    ({ first }) => first === 'up',
    () => ({ first: 'stopped' }),
  ),
  host1('down --purge', isLocal, () => ({ first: 'empty', store: [], host1: [] })),
  host1('snapshot save --force saved', isLocal, (state) => ({ snapshot: dataOf(state) })),
  host1(
    'snapshot restore saved',
    ({ first, snapshot }) => first !== 'server' && snapshot !== undefined,
    ({ snapshot }) => ({ first: 'up', store: snapshot!.store, host1: snapshot!.host1 }),
  ),
  host1(
    'server init --runtime fake',
    ({ first }) => first === 'empty' || first === 'stopped',
    () => ({ first: 'server' }),
  ),
  host1('down --purge', isAlone, nothing, { refusal: /belongs to a server/ }),
  host1(
    'server backup',
    ({ first }) => first === 'server',
    (state) => ({ backup: dataOf(state) }),
  ),
  host1('server leave --force', isAlone, nothing, hasVolumes),
  host1(
    'server leave --force --delete-volumes',
    isAlone,
    () => ({ first: 'empty', store: [], host1: [], held: [] }),
    noServer,
  ),
  host1(
    'server restore BACKUP',
    ({ first, backup }) => first === 'empty' && backup !== undefined,
    ({ backup }) => ({ first: 'server', store: backup!.store, host1: backup!.host1, held: backup!.host2 }),
    { done: /this machine is a server/ },
  ),
  host2('server join TOKEN', mayJoin, (state) => ({
    second: 'server',
    host2: [...state.host2, ...state.held],
    held: [],
  })),
  host2('server leave', ({ second }) => second === 'server', nothing, hasVolumes),
  host2(
    'server leave --delete-volumes',
    ({ second }) => second === 'server',
    () => ({ second: 'empty', host2: [] }),
    noServer,
  ),
  host2('node join FLAGS --data-dir /var/lib/nestor --identity-only', isAlone, () => ({ second: 'worker' })),
  host2(
    reset,
    ({ second }) => second === 'worker',
    () => ({ second: 'empty' }),
  ),
  host2(
    `${reset} --delete-volumes`,
    (state) => state.second !== 'server' && state.host2.length > 0,
    () => ({ second: 'empty', host2: [] }),
  ),
];
