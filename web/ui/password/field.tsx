import { useSignal } from '@preact/signals'
import { usePasswordLength } from './length'
import { usePasswordTexts } from './texts'

// readPassword keeps spaces, which are a part of a password.
export const readPassword = (form: HTMLFormElement, name = 'password'): string => new FormData(form).get(name) as string

// NewPasswordField can show its text, so nobody has to type it twice.
export function NewPasswordField() {
  const t = usePasswordTexts()
  const minLength = usePasswordLength()
  const isShown = useSignal(false)
  const field = {
    name: 'password',
    autocomplete: 'new-password',
    required: true,
    minLength,
    maxLength: 100,
    placeholder: t.rule(minLength),
  }
  return (
    <>
      <label class="field">
        {t.next}
        {isShown.value ? (
          <input {...field} type="text" autocapitalize="off" spellcheck={false} />
        ) : (
          <input {...field} type="password" />
        )}
      </label>
      <label class="hint">
        <input type="checkbox" onChange={event => (isShown.value = event.currentTarget.checked)} /> {t.show}
      </label>
    </>
  )
}
