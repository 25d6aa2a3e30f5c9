// The form before the first screen, which asks for a password or a token.
import { useSignal } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import { Brand, LanguageButton } from './page'

export function Gate({ name, children }: { name: string; children: ComponentChildren }) {
  return (
    <main class="gate">
      <div class="card">
        <Brand name={name} />
        {children}
      </div>
      <LanguageButton />
    </main>
  )
}

export function GateForm({ title, hint, problem, action, enter, children }: {
  title: string; hint: string; problem: string; action: string; enter: (fields: FormData) => Promise<void>; children: ComponentChildren
}) {
  const form = useRef<HTMLFormElement>(null)
  const isBusy = useSignal(false)
  useLayoutEffect(() => { form.current?.querySelector('input')?.focus() }, [])
  useLayoutEffect(() => { document.title = `${title} · Madang` }, [title])
  const submit = (event: SubmitEvent) => {
    event.preventDefault()
    if (isBusy.value || !form.current) return
    isBusy.value = true
    void enter(new FormData(form.current)).finally(() => { isBusy.value = false })
  }
  return (
    <form ref={form} onSubmit={submit}>
      <h1>{title}</h1>
      <p class="soft">{hint}</p>
      {children}
      {problem && <p class="problem" role="alert">{problem}</p>}
      <button type="submit" class="button button-main" aria-busy={isBusy.value}>{action}</button>
    </form>
  )
}

export function TokenField({ label }: { label: string }) {
  return <label class="field">{label}<input name="token" type="password" autocomplete="off" required /></label>
}

export function fieldOf(fields: FormData, name: string): string {
  const value = fields.get(name)
  return typeof value === 'string' ? value : ''
}
