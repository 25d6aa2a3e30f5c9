// The first screen. A node for development asks for a name only; other nodes also for a password.
import { accounts, type Accounts } from '@madang/chat'
import { defaultPasswordLength } from '@madang/chat/display'
import { loadPart } from '@madang/chat/parts'
import { useSignal } from '@preact/signals'
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks'
import { read } from '../ui/form'
import { Mark } from '../ui/mark'
import { SignOn } from '../ui/sign-on'
import { explain } from '../ui/texts'
import { causeTextsOf } from '../ui/texts/causes'
import { useApp, useTexts } from './context'

function Field({ label, name, first, complete, hint, rule }: {
  label: string; name: string; first?: boolean; complete: string; hint?: string; rule?: string | undefined
}) {
  const ref = useRef<HTMLInputElement>(null)
  const { ui } = useApp()
  useLayoutEffect(() => { if (first) ui.offerFocus(ref.current) }, [first])
  const common = { ref, name, autocomplete: complete, 'aria-describedby': rule && `${name}-rule`, ...name !== 'display' && { required: true, maxLength: 100 } }
  return (
    <div class="field">
      <label class="field">
        <span>{label}</span>
        {name === 'password'
          ? <input {...common} type="password" />
          : <input {...common} placeholder={hint} autocapitalize="off" spellcheck={false} />}
      </label>
      {rule && <p id={`${name}-rule`}>{rule}</p>}
    </div>
  )
}

export function LogIn({ ended }: { ended: boolean }) {
  const t = useTexts()
  const { session, ui } = useApp()
  const ways = useSignal<Accounts | null>(null)
  const signingUp = useSignal(false)
  const busy = useSignal(false)
  const problem = useSignal(ended ? t.loggedOut : '')
  useEffect(() => {
    let timer = 0
    let left = false
    const load = () => {
      accounts(ui.place.url).then(found => { ways.value = found; problem.value = ended ? t.loggedOut : '' }, (err: unknown) => {
        problem.value = explain(err, t)
        if (!left) timer = window.setTimeout(load, 3000)
      })
    }
    load()
    return () => {
      left = true
      clearTimeout(timer)
    }
  }, [])

  // MQTT.js loads while the user types. The library reports a failure later.
  useEffect(() => { if (ways.value) loadPart(() => import('mqtt'), 'default').catch(() => undefined) }, [ways.value])

  const submit = async (event: SubmitEvent) => {
    event.preventDefault()
    if (busy.value) return
    const form = event.currentTarget
    const user = read(form, 'user')
    const password = new FormData(form as HTMLFormElement).get('password') as string // spaces are part of it
    busy.value = true
    problem.value = ''
    try {
      if (ways.value?.password === 'any') await session.enterByName(user)
      else if (signingUp.value) await session.signUp(user, password, read(form, 'display'), read(form, 'token'))
      else await session.enter(user, password)
    } catch (err) {
      const { badRegistrationToken } = causeTextsOf(t)
      problem.value = explain(err, t, signingUp.value ? { unauthenticated: badRegistrationToken, token_expired: badRegistrationToken } : {})
    } finally {
      busy.value = false
    }
  }
  const turn = () => {
    problem.value = ''
    signingUp.value = !signingUp.value
  }

  if (!ways.value) return <div class="log-in"><Mark />{problem.value ? <p role="alert">{problem.value}</p> : <p role="status">{t.connecting}</p>}</div>
  const { register, guest, minPasswordLength = defaultPasswordLength } = ways.value
  const sso = location.href.startsWith(`${ui.place.url}/chat/`) && ways.value.sso // the provider returns only to that page
  const password = sso === 'only' ? 'none' : ways.value.password
  const form = password === 'any' ? 'trial' : password === 'none' ? 'none' : signingUp.value ? 'sign-up' : 'log-in'
  const title = { trial: t.welcome, none: t.welcome, 'log-in': t.logIn, 'sign-up': t.signUp }[form]
  const hint = { trial: t.welcomeText, none: sso ? '' : t.noPasswords, 'log-in': '', 'sign-up': t.signUpText }[form]
  const ruleOf = (text: string) => form === 'sign-up' && text !== problem.value ? text : undefined // a broken rule is shown as the problem
  return (
    <div class="log-in">
      <div class="log-in-card">
        <Mark />
        <h1>{title}</h1>
        {hint && <p>{hint}</p>}
        {sso && form === 'none' && problem.value && <p role="alert">{problem.value}</p>}
        {sso && form !== 'sign-up' && <SignOn />}
        {form !== 'none' && (
          <form onSubmit={event => { void submit(event) }}>
            {form === 'trial'
              ? <Field first label={t.name} name="user" complete="username" hint={t.namePlaceholder} />
              : <Field first label={t.userName} name="user" complete="username" rule={ruleOf(t.badUserName)} />}
            {form === 'sign-up' && <Field label={t.displayName} name="display" complete="name" />}
            {form !== 'trial' && (
              <Field
                label={t.password} name="password" complete={form === 'sign-up' ? 'new-password' : 'current-password'}
                rule={ruleOf(causeTextsOf(t).shortPassword(minPasswordLength))}
              />
            )}
            {form === 'sign-up' && register === 'token' && <Field label={t.registrationToken} name="token" complete="off" />}
            {problem.value && <p class="problem" role="alert">{problem.value}</p>}
            <button type="submit" class="button button-main" aria-busy={busy.value}>{form === 'trial' ? t.start : title}</button>
          </form>
        )}
        {password === 'needed' && register !== 'closed' && <button type="button" class="link" onClick={turn}>{signingUp.value ? t.haveAccount : t.signUp}</button>}
        {guest && <button type="button" class="link" onClick={() => { session.lookAround() }}>{t.lookAround}</button>}
      </div>
      {!t.own && <button type="button" class="link" lang={t.otherLanguageCode} onClick={() => { ui.chooseLanguage(t.otherLanguageCode) }}>{t.otherLanguage}</button>}
    </div>
  )
}
