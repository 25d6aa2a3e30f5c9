// The dialog that asks before an action, runs it, and shows why it failed.
import { useSignal } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import { useOverlay } from '../../ui/context'
import { read } from '../../ui/form'
import { useConsole, useTexts } from '../context'
import { duration } from '../format'
import { explain } from '../texts'

export interface Answers { seconds: number; reason: string | undefined; hasOption: boolean; field: (name: string) => string }

export interface Question {
  title: string
  text: string
  action: string
  done: string
  warning?: string | false // a consequence in this case only
  isDangerous?: boolean
  hasReason?: boolean
  seconds?: { label: string; choices: number[]; chosen: number; zero: string }
  fields?: ComponentChildren // further inputs, which run reads by their names
  option?: string // the label of a checkbox
  mustType?: string // a name that the user repeats, for what cannot be undone
  run: (answers: Answers) => Promise<unknown>
}

// useConfirm returns the function that asks. After the action, the screen loads again.
export function useConfirm(): (question: Question) => void {
  const overlay = useOverlay()
  const { polls } = useConsole()
  const isGone = useRef(false)
  useLayoutEffect(() => () => { isGone.current = true }, [])
  return question => {
    if (isGone.current) return // the question would appear over another screen or namespace
    const run = async (answers: Answers) => {
      await question.run(answers).finally(polls.reload)
      overlay.toast(() => question.done)
    }
    void overlay.showDialog(question.title, close => <Form question={{ ...question, run }} close={close} />)
  }
}

function Form({ question, close }: { question: Question; close: () => void }) {
  const t = useTexts()
  const isBusy = useSignal(false)
  const problem = useSignal('')
  const typed = useSignal('')
  const { seconds, mustType = '' } = question

  const submit = async (event: SubmitEvent) => {
    event.preventDefault()
    if (isBusy.value) return
    isBusy.value = true
    problem.value = ''
    try {
      const form = event.currentTarget
      const field = (name: string) => read(form, name)
      await question.run({ seconds: Number(field('seconds')), reason: field('reason') || undefined, hasOption: field('option') !== '', field })
      close()
    } catch (error) {
      problem.value = explain(error, t)
      isBusy.value = false
    }
  }
  return (
    <form onSubmit={event => { void submit(event) }}>
      <h2>{question.title}</h2>
      <p class="soft">{question.text}</p>
      {question.warning && <p class="problem">{question.warning}</p>}
      {question.fields}
      {seconds && <SecondsField {...seconds} />}
      {question.hasReason && <label class="field">{t.optionalReason}<input name="reason" maxLength={200} autocomplete="off" /></label>}
      {question.option && <label class="option"><input type="checkbox" name="option" /> {question.option}</label>}
      {mustType && (
        <label class="field">
          {t.typeToConfirm(mustType)}
          <input autocomplete="off" autocapitalize="off" onInput={event => { typed.value = event.currentTarget.value.trim() }} />
        </label>
      )}
      {problem.value && <p class="problem" role="alert">{problem.value}</p>}
      <div class="buttons">
        <button type="button" class="button" onClick={close}>{t.cancel}</button>
        <button type="submit" class={`button button-main${question.isDangerous ? ' dangerous' : ''}`} aria-busy={isBusy.value} disabled={typed.value !== mustType}>
          {question.action}
        </button>
      </div>
    </form>
  )
}

function SecondsField({ label, choices, chosen, zero }: NonNullable<Question['seconds']>) {
  const t = useTexts()
  const value = useSignal(String(chosen))
  return (
    <label class="field">
      {label}
      <select name="seconds" value={value.value} onChange={event => { value.value = event.currentTarget.value }}>
        {choices.map(seconds => <option key={seconds} value={seconds}>{seconds ? duration(seconds, t, 'long') : zero}</option>)}
      </select>
    </label>
  )
}
