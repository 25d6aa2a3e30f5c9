import { useSignal } from '@preact/signals'

// useSubmit runs the action of a form, one at a time. problem has the error of the last one.
export function useSubmit(action: (form: HTMLFormElement) => Promise<unknown>) {
  const isBusy = useSignal(false)
  const problem = useSignal<unknown>(undefined)
  const onSubmit = (event: SubmitEvent) => {
    event.preventDefault()
    if (isBusy.value) return
    isBusy.value = true
    problem.value = undefined
    void action(event.currentTarget as HTMLFormElement)
      .catch((error: unknown) => (problem.value = error))
      .finally(() => (isBusy.value = false))
  }
  return { onSubmit, isBusy: isBusy.value, problem: problem.value }
}
