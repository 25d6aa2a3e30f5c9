// The login. A node for development asks for a name only, and one without passwords for a token.
import type { Accounts } from '@madang/chat/api'
import { useSignal } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import { SignOn } from '../ui/sign-on'
import { useTexts } from './context'
import { fieldOf, Gate, GateForm, TokenField } from './parts/gate'
import type { Session } from './session'

export function LogIn({ session }: { session: Session }) {
  const t = useTexts()
  const passwords = useSignal<Accounts['password'] | null>(null)
  const sso = useSignal<Accounts['sso']>(undefined)
  const wantsToken = useSignal(false)
  useEffect(() => {
    session.anonymous.call('connect', {}).then(
      ({ accounts }) => {
        sso.value = accounts.sso
        passwords.value = accounts.sso === 'only' ? 'none' : accounts.password
      },
      () => { passwords.value = 'needed' }, // the login then shows what is wrong
    )
  }, [])
  if (!passwords.value) return null

  const usesToken = wantsToken.value || passwords.value === 'none'
  const enter = (fields: FormData) => usesToken
    ? session.enterWithToken(fieldOf(fields, 'token').trim())
    : session.enterWithPassword(fieldOf(fields, 'user').trim(), fieldOf(fields, 'password'))
  const switchForm = () => {
    session.problem.value = null
    wantsToken.value = !wantsToken.value
  }
  const hint = usesToken ? t.login.tokenHint : passwords.value === 'any' ? t.login.developmentHint : t.login.hint
  const problem = session.problem.value?.(t) ?? ''
  if (sso.value && passwords.value === 'none' && !wantsToken.value) {
    return (
      <Gate name={t.console}>
        <h1>{t.login.title}</h1>
        <p class="soft">{t.login.hint}</p>
        {problem && <p class="problem" role="alert">{problem}</p>}
        <SignOn isBrief />
        <button type="button" class="link" onClick={switchForm}>{t.login.useToken}</button>
      </Gate>
    )
  }
  return (
    <Gate name={t.console}>
      <GateForm key={usesToken} title={t.login.title} hint={hint} problem={problem} action={t.login.title} enter={enter}>
        {usesToken
          ? <TokenField label={t.login.token} />
          : <label class="field">{t.login.user}<input name="user" autocomplete="username" autocapitalize="off" spellcheck={false} required /></label>}
        {!usesToken && passwords.value === 'needed' && (
          <label class="field">{t.login.password}<input name="password" type="password" autocomplete="current-password" required /></label>
        )}
      </GateForm>
      {sso.value && <SignOn isBrief />}
      {passwords.value !== 'none' && <button type="button" class="link" onClick={switchForm}>{usesToken ? t.login.usePassword : t.login.useToken}</button>}
    </Gate>
  )
}
