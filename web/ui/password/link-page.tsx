// The screen of an invitation or a reset. Opening it does not use the link up.
import { accounts, ChatError, request, type Accounts } from '@madang/chat'
import type { HttpCalls } from '@madang/chat/api'
import { useSignal } from '@preact/signals'
import { render } from 'preact'
import { useEffect } from 'preact/hooks'
import { useTexts, type Ui } from '../context'
import { read } from '../form'
import { Frame } from '../frame'
import { Mark } from '../mark'
import { SignOn } from '../sign-on'
import { useSubmit } from '../submit'
import { explain } from '../texts'
import { NewPasswordField, readPassword } from './field'
import { usePasswordTexts } from './texts'

type LinkedUser = HttpCalls['password.check']['result']

interface Props {
  ui: Ui
  token: string
  logIn: (user: string, password: string) => Promise<void>
}

export function showLinkPage(props: Props): void {
  render(
    <Frame ui={props.ui} chat={null}>
      <LinkPage {...props} />
    </Frame>,
    document.body.appendChild(document.createElement('main')),
  )
}

function LinkPage(props: Props) {
  const t = usePasswordTexts()
  const user = useSignal<LinkedUser | undefined>(undefined)
  const problem = useSignal<unknown>(undefined)
  const sso = useSignal<Accounts['sso']>(undefined)
  useEffect(() => {
    const { url } = props.ui.place
    const check = request<LinkedUser>(url, '/api/v1/auth/password-link', { body: { token: props.token } })
    Promise.all([check, accounts(url)]).then(
      ([found, ways]) => {
        sso.value = 'password_only' in found ? undefined : ways.sso
        user.value = found
      },
      (error: unknown) => (problem.value = error),
    )
  }, [])
  return (
    <div class="log-in">
      <div class="log-in-card">
        <Mark />
        {problem.value !== undefined && <h1>{t.failed}</h1>}
        {user.value ? <Form {...props} user={user.value} sso={sso.value} /> : <Problem error={problem.value} />}
        <a class="link" href={location.pathname}>
          {t.toLogin}
        </a>
      </div>
    </div>
  )
}

function Problem({ error }: { error: unknown }) {
  const shared = useTexts()
  const t = usePasswordTexts()
  if (error === undefined) return null
  return (
    <p class="problem" role="alert">
      {explain(error, shared, { not_found: t.used, token_expired: t.expired })}
    </p>
  )
}

function Form({ ui, token, logIn, user, sso }: Props & { user: LinkedUser; sso: Accounts['sso'] }) {
  const t = usePasswordTexts()
  const { onSubmit, isBusy, problem } = useSubmit(async form => {
    const password = readPassword(form)
    try {
      await request(ui.place.url, '/api/v1/auth/password', { body: { token, password, name: read(form, 'name') } })
      await logIn(user.login, password)
    } catch (error) {
      if (!(error instanceof ChatError) || !['not_found', 'unauthenticated'].includes(error.code)) throw error
      // The answer to an earlier try may have been lost, or the login has reached a node that was behind.
      await logIn(user.login, password).catch(() => Promise.reject(error))
    }
    location.replace(location.pathname)
  })
  const signOn = sso && (
    <>
      <p>{t.signOn(user.login)}</p>
      <SignOn link={token} namespace={/^(.+)\//.exec(user.login)?.[1]} />
    </>
  )
  if (sso === 'only')
    return (
      <>
        <h1>{t.welcome}</h1>
        {signOn}
      </>
    )
  return (
    <>
      <h1>{user.reset ? t.reset : t.welcome}</h1>
      {signOn}
      <p>{user.reset ? t.logsOut : t.hint}</p>
      <form onSubmit={onSubmit}>
        <label class="field">
          {t.user}
          <input name="user" autocomplete="username" readOnly value={user.login} />
        </label>
        {!user.reset && (
          <label class="field">
            {t.name}
            <input name="name" autocomplete="name" maxLength={64} defaultValue={user.name} />
          </label>
        )}
        <NewPasswordField />
        <Problem error={problem} />
        <button type="submit" class="button button-main" aria-busy={isBusy}>
          {t.enter}
        </button>
      </form>
    </>
  )
}
