import { FitAddon } from '@xterm/addon-fit';
import { type ITheme, Terminal as XTerm } from '@xterm/xterm';
import { useEffect, useRef, useState } from 'react';
import { Button, Notice, Select } from '../../components';
import { defineMessages, useMessages } from '../../i18n';
import { Command, type CommandEnd, type KubernetesObject, type ResourceType } from '../../kubernetes';
import { useAccess, useCluster } from '../../kubernetes-react';
import { useTheme } from '../../theme';
import { type PodSpec } from '../common/workload';

const messages = defineMessages({
  en: {
    container: 'Container',
    shell: 'Shell',
    automatic: 'Best available',
    attach: 'The container’s own process',
    connecting: 'Connecting',
    connected: 'Connected',
    exited: (code: number) => `The shell has ended with exit code ${code}.`,
    disconnected: 'The connection has ended.',
    reconnect: 'New session',
    input: 'Terminal input',
    leave: 'Press Shift+Esc to leave the terminal by keyboard.',
    forbidden: 'You are not allowed to open a terminal',
    needed: (namespace: string) => `It needs the permission to create pods/exec in the namespace ${namespace}.`,
    notRunning: 'This pod has no running container.',
  },
  zh: {
    container: '容器',
    shell: 'Shell',
    automatic: '最佳可用',
    attach: '容器自身的进程',
    connecting: '正在连接',
    connected: '已连接',
    exited: (code) => `Shell 已结束，退出码为 ${code}。`,
    disconnected: '连接已结束。',
    reconnect: '新会话',
    input: '终端输入',
    leave: '按 Shift+Esc 可用键盘离开终端。',
    forbidden: '您没有打开终端的权限',
    needed: (namespace) => `需要在命名空间 ${namespace} 中创建 pods/exec 的权限。`,
    notRunning: '此 Pod 没有正在运行的容器。',
  },
});

/** `attach` connects to the container's own process. */
const shells = {
  automatic: ['sh', '-c', 'command -v bash >/dev/null && exec bash || exec sh'],
  bash: ['bash'],
  sh: ['sh'],
  attach: undefined,
} as const;

type Shell = keyof typeof shells;

interface RunningPod extends KubernetesObject {
  spec: PodSpec;
  status?: { containerStatuses?: { name: string; state?: { running?: object } }[] };
}

interface TerminalViewProps {
  type: ResourceType;
  /** A pod. */
  object: KubernetesObject;
}

/** A shell in a container. */
export function TerminalView({ object }: TerminalViewProps) {
  const t = useMessages(messages);
  const { metadata, spec, status } = object as RunningPod;
  const { namespace = '', name = '' } = metadata;
  const access = useAccess({ verb: 'create', resource: 'pods', subresource: 'exec', namespace, name });
  const running = spec.containers
    .map((own) => own.name)
    .filter((own) => status?.containerStatuses?.find((each) => each.name === own)?.state?.running);
  const preferred = metadata.annotations?.['kubectl.kubernetes.io/default-container'];
  const [container, setContainer] = useState<string>();
  const [shell, setShell] = useState<Shell>('automatic');
  /** Counts the sessions: each has a terminal of its own. */
  const [session, setSession] = useState(0);
  const target = container ?? running.find((own) => own === preferred) ?? running[0];
  if (access?.isAllowed === false) {
    return (
      <Notice kind="forbidden" title={t.forbidden}>
        {t.needed(namespace)}
      </Notice>
    );
  }
  // A session stays open when its container stops, so that its last output can be read.
  if (target === undefined) return <Notice kind="empty" title={t.notRunning} />;
  return (
    <div className="stack terminal">
      <div className="log-tools">
        <Select aria-label={t.container} value={target} onChange={setContainer}>
          {[...new Set([target, ...running])].map((own) => (
            <option key={own}>{own}</option>
          ))}
        </Select>
        <Select aria-label={t.shell} value={shell} onChange={(value) => setShell(value as Shell)}>
          <option value="automatic">{t.automatic}</option>
          <option>bash</option>
          <option>sh</option>
          <option value="attach">{t.attach}</option>
        </Select>
      </div>
      <Session
        key={`${target} ${shell} ${session}`}
        namespace={namespace}
        pod={name}
        container={target}
        shell={shell}
        onRestart={() => setSession(session + 1)}
      />
      <p className="muted small">{t.leave}</p>
    </div>
  );
}

interface SessionProps {
  namespace: string;
  pod: string;
  container: string;
  shell: Shell;
  onRestart: () => void;
}

function Session({ namespace, pod, container, shell, onRestart }: SessionProps) {
  const t = useMessages(messages);
  const { client } = useCluster();
  const theme = useTheme();
  const element = useRef<HTMLDivElement>(null);
  const restart = useRef<HTMLButtonElement>(null);
  const terminal = useRef<XTerm>(undefined);
  const [state, setState] = useState<'connecting' | 'connected' | CommandEnd>('connecting');

  useEffect(() => {
    const view = new XTerm({
      allowProposedApi: false,
      cursorBlink: true,
      fontFamily: getComputedStyle(document.documentElement).getPropertyValue('--font-mono'),
      fontSize: 13,
      minimumContrastRatio: 4.5,
      screenReaderMode: true,
      scrollback: 5000,
      theme: terminalTheme(theme),
      // A program must not put links into the page.
      linkHandler: { activate: () => undefined },
    });
    const fit = new FitAddon();
    view.loadAddon(fit);
    view.open(element.current as HTMLElement);
    view.textarea?.setAttribute('aria-label', t.input);
    terminal.current = view;
    const command = new Command(
      client,
      { namespace, pod, container, command: shells[shell], tty: true, stdin: true },
      {
        onOpen: () => {
          setState('connected');
          fit.fit();
          command.resize(view.cols, view.rows);
          view.focus();
        },
        onOutput: (bytes) => view.write(bytes),
        onEnd: (end) => {
          setState(end);
          view.options.disableStdin = true;
        },
      },
    );
    view.onData((data) => command.write(data));
    view.onBinary((data) => command.write(Uint8Array.from(data, (character) => character.charCodeAt(0))));
    view.onResize(({ cols, rows }) => command.resize(cols, rows));
    view.attachCustomKeyEventHandler((event) => {
      if (event.key !== 'Escape' || !event.shiftKey) return true;
      restart.current?.focus();
      return false;
    });
    const observer = new ResizeObserver(() => fit.fit());
    observer.observe(element.current as HTMLElement);
    return () => {
      observer.disconnect();
      command.close();
      view.dispose();
    };
    // A change of theme or language must not end the session.
  }, [client, namespace, pod, container, shell]);

  useEffect(() => {
    if (terminal.current) terminal.current.options.theme = terminalTheme(theme);
  }, [theme]);

  return (
    <>
      <div className="terminal-status">
        <span role="status">{describe(state, t)}</span>
        <Button ref={restart} onClick={onRestart}>
          {t.reconnect}
        </Button>
      </div>
      <div className="terminal-screen" ref={element} />
    </>
  );
}

function describe(state: 'connecting' | 'connected' | CommandEnd, t: (typeof messages)['en']): string {
  if (typeof state === 'string') return t[state];
  if (state.type === 'exited') return t.exited(state.code);
  return state.type === 'failed' ? state.message : t.disconnected;
}

/** The page's surface and text. Programs' own colours are adapted to it by `minimumContrastRatio`. */
function terminalTheme(theme: 'light' | 'dark'): ITheme {
  const styles = getComputedStyle(document.documentElement);
  const color = (name: string) => styles.getPropertyValue(name).trim();
  const common = {
    background: color('--surface'),
    foreground: color('--text'),
    cursor: color('--text'),
    cursorAccent: color('--surface'),
    selectionBackground: color('--selected'),
  };
  if (theme === 'dark') return common;
  // The defaults are made for a dark background.
  return {
    ...common,
    black: '#18212c',
    red: '#b3261e',
    green: '#1a7340',
    yellow: '#8a5200',
    blue: '#2457c5',
    magenta: '#8b2fa8',
    cyan: '#006a75',
    white: '#55606e',
  };
}
