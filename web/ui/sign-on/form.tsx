// The button of single sign-on, and the reason why the last attempt has failed.
import type { Login } from '@madang/chat'
import { signal, useSignal } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import { useTexts, useUi } from '../context'
import { read } from '../form'
import { explain } from '../texts'
import { goToProvider, ProviderError, returnFromProvider, StaleAttempt, type Wanted } from './attempt'
import { noteLogout } from './logout'
import { useSignOnTexts } from './texts'

const failure = signal<unknown>(undefined)

export async function finishSignOn(url: string, enter: (login: Login) => void | Promise<void>): Promise<void> {
  try {
    await enter(await returnFromProvider(url))
  } catch (error) {
    failure.value = error
    if ((error as { code?: string }).code === 'forbidden') noteLogout() // the user may have another account
  }
}

// If namespace is empty, the form asks for it.
export type SignOnProps = Wanted

export function SignOnForm(wanted: SignOnProps) {
  const { place } = useUi()
  const t = useSignOnTexts()
  const isBusy = useSignal(false)
  useEffect(
    () => () => {
      failure.value = undefined
    },
    [],
  )
  const submit = (event: SubmitEvent) => {
    event.preventDefault()
    if (isBusy.value) return
    isBusy.value = true
    failure.value = undefined
    const desk = wanted.namespace === '' && { namespace: read(event.currentTarget, 'desk') }
    goToProvider(place.url, { ...wanted, ...desk })
      .catch((error: unknown) => (failure.value = error))
      .finally(() => (isBusy.value = false)) // the browser's Back button can restore this page
  }
  return (
    <form onSubmit={submit}>
      {wanted.namespace === '' && (
        <label class="field">
          {t.desk}
          <input name="desk" required autocapitalize="off" spellcheck={false} />
        </label>
      )}
      {failure.value !== undefined && <Failure error={failure.value} />}
      <button type="submit" class="button button-main" aria-busy={isBusy.value}>
        {t.logIn}
      </button>
    </form>
  )
}

function Failure({ error }: { error: unknown }) {
  const [t, shared] = [useSignOnTexts(), useTexts()]
  const { title = '' } = error as { title?: string }
  const other = /already have the account (\S+);/.exec(title)?.[1]
  const refused = other ? t.hasAccount(other) : t.refused(title)
  const byCode = { unauthenticated: t.stale, no_quorum: t.unavailable, forbidden: refused, conflict: refused }
  const ofPage = error instanceof ProviderError ? t.declined(error.message) : error instanceof StaleAttempt && t.stale
  return (
    <p class="problem" role="alert">
      {ofPage || explain(error, shared, byCode)}
    </p>
  )
}
