// The form of a dialog: a title, fields and two buttons. It closes when its action has succeeded, and else shows the reason.
import { useSignal } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import { useTexts } from '../ui/context'
import { explain } from '../ui/texts'

interface Props {
  title: string
  action: string
  submit: (form: HTMLFormElement) => Promise<unknown> // the result false keeps the dialog open
  close: () => void
  isDanger?: boolean
  isIncomplete?: boolean
  children: ComponentChildren
}

export function DialogForm({ title, action, submit, close, isDanger, isIncomplete, children }: Props) {
  const t = useTexts()
  const problem = useSignal('')
  const isBusy = useSignal(false)
  const run = async (form: HTMLFormElement) => {
    isBusy.value = true
    problem.value = ''
    try {
      if (await submit(form) !== false) close()
    } catch (err) {
      problem.value = explain(err, t)
    }
    isBusy.value = false
  }
  const onSubmit = (event: SubmitEvent) => {
    event.preventDefault()
    if (!isBusy.value) void run(event.currentTarget as HTMLFormElement)
  }
  return (
    <form class="dialog-form" onSubmit={onSubmit}>
      <h2>{title}</h2>
      {children}
      {problem.value && <p class="problem" role="alert">{problem.value}</p>}
      <div class="buttons">
        <button type="button" class="button" onClick={close}>{t.cancel}</button>
        <button type="submit" class={`button ${isDanger ? 'button-danger' : 'button-main'}`} aria-busy={isBusy.value} disabled={isIncomplete}>
          {action}
        </button>
      </div>
    </form>
  )
}
