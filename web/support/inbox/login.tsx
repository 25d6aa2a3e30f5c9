// The first screen. A node for development asks for no password.
import { accounts, type Accounts } from '@madang/chat'
import { loadPart } from '@madang/chat/parts'
import { useSignal } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import { read } from '../../ui/form'
import { Mark } from '../../ui/mark'
import { SignOn } from '../../ui/sign-on'
import { explain } from '../../ui/texts'
import { useApp, useTexts } from './context'

export function LogIn({ hasEnded }: { hasEnded: boolean }) {
  const app = useApp()
  const t = useTexts()
  const ways = useSignal<Accounts | undefined>(undefined)
  const isBusy = useSignal(false)
  const problem = useSignal(hasEnded ? t.loggedOut : '')
  useEffect(() => {
    document.title = t.inbox
    loadPart(() => import('mqtt'), 'default').catch(() => undefined) // it loads while the operator types; the library reports a failure later
    accounts(app.ui.place.url).then(found => { ways.value = found }, () => undefined) // the login says why
  }, [])

  const submit = async (form: HTMLFormElement) => {
    const user = read(form, 'user')
    const password = new FormData(form).get('password') as string | null // spaces are part of it
    problem.value = app.namespace || user.includes('/') ? '' : t.deskHint
    if (isBusy.value || problem.value) return
    isBusy.value = true
    await app.logIn(user, password ?? '').catch((error: unknown) => { problem.value = explain(error, t) })
    isBusy.value = false
  }
  const hasForm = ways.value?.sso !== 'only'
  return (
    <div class="log-in">
      <div class="log-in-card">
        <Mark />
        <h1>{t.inbox}</h1>
        {(app.namespace || hasForm) && <p>{app.namespace ? t.logInTo(app.namespace) : t.deskHint}</p>}
        {!hasForm && problem.value && <p role="alert">{problem.value}</p>}
        {ways.value?.sso && <SignOn namespace={app.namespace} />}
        {hasForm && (
          <form onSubmit={event => { event.preventDefault(); void submit(event.currentTarget) }}>
            <label class="field">
              {t.userName}
              <input name="user" required autofocus autocomplete="username" autocapitalize="off" spellcheck={false} />
            </label>
            {ways.value?.password !== 'any' && <label class="field">{t.password}<input name="password" type="password" autocomplete="current-password" /></label>}
            {problem.value && <p class="problem" role="alert">{problem.value}</p>}
            <button type="submit" class="button button-main" aria-busy={isBusy.value}>{t.logIn}</button>
          </form>
        )}
      </div>
      <button type="button" class="link" lang={t.otherLanguageCode} onClick={() => { app.ui.chooseLanguage(t.otherLanguageCode) }}>{t.otherLanguage}</button>
    </div>
  )
}
