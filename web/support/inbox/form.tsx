import { useSignal } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import { explain } from '../../ui/texts'
import { useTexts } from './context'

interface Props {
  action: string
  save: (form: HTMLFormElement) => Promise<string | undefined> // returns what is wrong with the input
  special?: Record<string, string>                             // texts for error codes
  cancel?: () => void
  children: ComponentChildren
}

// Form saves its fields, and shows why that has failed.
export function Form({ action, save, special, cancel, children }: Props) {
  const t = useTexts()
  const problem = useSignal<string | undefined>(undefined)
  const isBusy = useSignal(false)
  const submit = async (form: HTMLFormElement) => {
    if (isBusy.value) return
    isBusy.value = true
    problem.value = await save(form).catch((error: unknown) => explain(error, t, special))
    isBusy.value = false
  }
  return (
    <form class="form" onSubmit={event => { event.preventDefault(); void submit(event.currentTarget) }}>
      {children}
      {problem.value && <p class="problem" role="alert">{problem.value}</p>}
      <div class="buttons">
        {cancel && <button type="button" class="button" onClick={cancel}>{t.cancel}</button>}
        <button type="submit" class="button button-main" aria-busy={isBusy.value}>{action}</button>
      </div>
    </form>
  )
}
