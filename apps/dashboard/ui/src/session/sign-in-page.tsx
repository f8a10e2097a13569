import { type ChangeEvent, type FormEvent, useId, useState } from 'react';
import { Button, Logo, Notice } from '../components';
import { defineMessages, useMessages } from '../i18n';
import { type Session, SignInError, type SignInOptions, signIn } from './session';

const messages = defineMessages({
  en: {
    title: 'Sign in to Nestor',
    lead: 'You see and change what your account may see and change in the cluster.',
    credential: 'Token or kubeconfig',
    placeholder: 'Paste a service account token or the text of a kubeconfig',
    hint: 'A token for the ServiceAccount “admin”:',
    signIn: 'Sign in',
    file: 'Choose a kubeconfig file',
    oidc: 'Sign in with your organization',
    refused: 'The cluster does not accept these credentials',
    tooMany: 'Too many attempts. Wait a minute, then try again.',
    failed: 'Signing in failed',
    empty: 'Paste a token or a kubeconfig first',
    issuerResponse: (code: string) => `Response of the issuer: ${code}`,
  },
  zh: {
    title: '登录 Nestor',
    lead: '您能查看和修改的内容取决于您的账户在集群中的权限。',
    credential: '令牌或 kubeconfig',
    placeholder: '粘贴服务账户令牌或 kubeconfig 的内容',
    hint: '获取 ServiceAccount “admin” 的令牌：',
    signIn: '登录',
    file: '选择 kubeconfig 文件',
    oidc: '使用组织账户登录',
    refused: '集群不接受此凭据',
    tooMany: '尝试次数过多，请稍候一分钟再试。',
    failed: '登录失败',
    empty: '请先粘贴令牌或 kubeconfig',
    issuerResponse: (code) => `身份提供方的回复：${code}`,
  },
});

/** Why signing in with the organization has failed, by the reason in the address. */
const oidcMessages = defineMessages({
  en: {
    'other-browser': 'Signing in took too long, or began in another browser. Try again.',
    refused: 'Your organization does not let you sign in here',
    'unknown-user':
      'Your organization has signed you in, but the cluster does not accept its token. An administrator can find the reason in the log of the API server.',
    failed:
      'Signing in with your organization failed. An administrator can find the reason in the log of the dashboard.',
  },
  zh: {
    'other-browser': '登录耗时过长，或是在其他浏览器中开始的。请重试。',
    refused: '您的组织不允许您在此登录',
    'unknown-user': '您的组织已确认您的身份，但集群不接受其令牌。管理员可在 API 服务器的日志中查看原因。',
    failed: '使用组织账户登录失败。管理员可在仪表盘的日志中查看原因。',
  },
});

type OidcReason = keyof (typeof oidcMessages)['en'];

/** The reason, and the error code of the issuer. Anybody can write a link, so other text is ignored. */
function readOidcFailure(): { reason: OidcReason; code?: string } | undefined {
  const parameters = new URLSearchParams(window.location.hash.slice(1));
  const reason = parameters.get('error') ?? '';
  if (!Object.hasOwn(oidcMessages.en, reason)) return undefined;
  const [code] = /^[a-z_]{1,40}$/.exec(parameters.get('issuer') ?? '') ?? [];
  return { reason: reason as OidcReason, ...(code ? { code } : {}) };
}

/** A token has no white space, and every kubeconfig has some. */
const toCredentials = (text: string) => (/\s/.test(text) ? { kubeconfig: text } : { token: text });

interface SignInPageProps {
  options: SignInOptions;
  onSignedIn: (session: Session) => void;
}

export function SignInPage({ options, onSignedIn }: SignInPageProps) {
  const t = useMessages(messages);
  const oidc = useMessages(oidcMessages);
  const [oidcFailure, setOidcFailure] = useState(readOidcFailure);
  const [text, setText] = useState('');
  const [error, setError] = useState<string>();
  const [isBusy, setBusy] = useState(false);
  const id = useId();

  const describe = (reason: unknown) => {
    if (!(reason instanceof SignInError)) return t.failed;
    if (reason.code === 401) return t.refused;
    return reason.code === 429 ? t.tooMany : `${t.failed}: ${reason.message}`;
  };
  const submit = (event: FormEvent) => {
    event.preventDefault();
    const credential = text.trim();
    if (!credential) return setError(t.empty);
    setBusy(true);
    setError(undefined);
    setOidcFailure(undefined);
    signIn(toCredentials(credential))
      .then(onSignedIn)
      .catch((reason: unknown) => setError(describe(reason)))
      .finally(() => setBusy(false));
  };
  const readFile = (event: ChangeEvent<HTMLInputElement>) => {
    void event.target.files?.[0]?.text().then(setText);
  };

  return (
    <main className="sign-in">
      <form className="sign-in-card" onSubmit={submit}>
        <Logo />
        <h1>{t.title}</h1>
        <p className="muted">{t.lead}</p>
        {oidcFailure && (
          <Notice kind="error" isAlert title={oidc[oidcFailure.reason]}>
            {oidcFailure.code && t.issuerResponse(oidcFailure.code)}
          </Notice>
        )}
        {error && (
          <Notice kind="error" isAlert>
            {error}
          </Notice>
        )}
        {options.oidc && (
          <a className="button primary" href="/api/session/oidc">
            {t.oidc}
          </a>
        )}
        <label htmlFor={id}>{t.credential}</label>
        <textarea
          id={id}
          className="input mono"
          rows={5}
          value={text}
          onChange={(event) => setText(event.target.value)}
          placeholder={t.placeholder}
          aria-describedby={`${id}-hint`}
          aria-invalid={error !== undefined}
          autoComplete="off"
          spellCheck={false}
          autoFocus
        />
        <Button kind={options.oidc ? 'plain' : 'primary'} type="submit" isBusy={isBusy}>
          {t.signIn}
        </Button>
        <label className="file-picker">
          <input type="file" className="visually-hidden" onChange={readFile} />
          {t.file}
        </label>
        <p id={`${id}-hint`} className="muted small">
          {t.hint} <code>kubectl create token admin</code>
        </p>
      </form>
    </main>
  );
}
