// The login. A node for development asks for a name only, and one without passwords for a token.
import type { Accounts } from '@madang/chat/api'
import { useSignal } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import { useTexts } from './context'
import { fieldOf, Gate, GateForm, TokenField } from './parts/gate'
import type { Session } from './session'

export function LogIn({ session }: { session: Session }) {
  const t = useTexts()
  const passwords = useSignal<Accounts['password'] | null>(null)
  const wantsToken = useSignal(false)
  useEffect(() => {
    session.anonymous.call('connect', {}).then(
      ({ accounts }) => { passwords.value = accounts.password },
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
  return (
    <Gate name={t.console}>
      <GateForm key={usesToken} title={t.login.title} hint={hint} problem={session.problem.value?.(t) ?? ''} action={t.login.title} enter={enter}>
        {usesToken
          ? <TokenField label={t.login.token} />
          : <label class="field">{t.login.user}<input name="user" autocomplete="username" autocapitalize="off" spellcheck={false} required /></label>}
        {!usesToken && passwords.value === 'needed' && (
          <label class="field">{t.login.password}<input name="password" type="password" autocomplete="current-password" required /></label>
        )}
      </GateForm>
      {passwords.value !== 'none' && <button type="button" class="link" onClick={switchForm}>{usesToken ? t.login.usePassword : t.login.useToken}</button>}
    </Gate>
  )
}
