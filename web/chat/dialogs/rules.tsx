// The dialog in which admins set the rules of their namespace.
import type { RuleValues, TypedChat } from '@madang/chat'
import { useSignal } from '@preact/signals'
import { useEffect, useState } from 'preact/hooks'
import { useOverlay } from '../../ui/context'
import { read } from '../../ui/form'
import { useChanges } from '../../ui/live'
import { durationOf } from '../../ui/time'
import { DialogForm } from '../dialog-form'
import { LoadState } from '../loading'
import { Sheet, Switch } from './parts'
import type { DialogProps } from './props'
import { useAccountTexts } from './texts'

type Choice = 'createRooms' | 'invite' | 'writeToStrangers' | 'findUsers' | 'onForbidden'

const editWindows = [0, 60, 300, 900, 3600, 24 * 3600]

// Rules loads the rules again first, because they have no topic.
export function Rules({ chat, title, close }: DialogProps) {
  useChanges(chat.rules)
  const t = useAccountTexts()
  const isLoaded = useSignal(false)
  useEffect(() => { void chat.rules.reload().catch(() => undefined).then(() => { isLoaded.value = true }) }, [chat])
  if (isLoaded.value && !chat.rules.problem) return <RulesForm chat={chat} title={title} close={close} />
  return (
    <Sheet title={title} close={close}>
      {isLoaded.value ? <LoadState resource={chat.rules} /> : <p class="hint" role="status">{t.loadingPart}</p>}
    </Sheet>
  )
}

const linesOf = (form: HTMLFormElement, name: string) => read(form, name).split('\n').map(line => line.trim()).filter(Boolean)

// useAllowedWords loads the exceptions of the word filter, which chat.rules does not have.
function useAllowedWords(chat: TypedChat): readonly string[] | undefined {
  const { attempt } = useOverlay()
  const [words, setWords] = useState<readonly string[]>()
  useEffect(() => { void attempt(async () => { setWords((await chat.call('namespace.get')).allowed_words ?? []) }) }, [chat])
  return words
}

// changedRules leaves out what the admin has not touched, so that the changes of other admins stay.
function changedRules(form: HTMLFormElement, chosen: RuleValues, old: RuleValues): Partial<RuleValues> {
  const now = { ...chosen, forbiddenWords: linesOf(form, 'forbiddenWords'), forbiddenLinks: linesOf(form, 'forbiddenLinks') }
  const entries = Object.entries(now) as [keyof RuleValues, unknown][]
  return Object.fromEntries(entries.filter(([name, value]) => JSON.stringify(value) !== JSON.stringify(old[name])))
}

function RulesForm({ chat, title, close }: DialogProps) {
  const t = useAccountTexts()
  const texts = t.account.rule
  const [old] = useState(chat.rules.values)
  const chosen = useSignal(old)
  const allowed = useAllowedWords(chat)
  const choose = (name: keyof RuleValues, value: unknown) => { chosen.value = { ...chosen.value, [name]: value } }
  const save = async (form: HTMLFormElement) => {
    const words = linesOf(form, 'allowedWords')
    if (allowed && words.join('\n') !== allowed.join('\n')) await chat.call('namespace.set', { allowed_words: words })
    const change = changedRules(form, chosen.value, old)
    if (Object.keys(change).length > 0) await chat.rules.set(change)
  }
  const choice = (name: Choice) => (
    <label class="field">
      <span>{texts[name].label}</span>
      <select value={chosen.value[name]} onChange={event => { choose(name, event.currentTarget.value) }}>
        {Object.entries(texts[name].values).map(([value, label]) => <option key={value} value={value}>{label}</option>)}
      </select>
    </label>
  )
  const list = (name: 'forbiddenWords' | 'allowedWords' | 'forbiddenLinks', items: readonly string[]) => (
    <label class="field">
      <span>{texts[name].label}</span>
      <textarea class="word-list" name={name} rows={3} spellcheck={false} autocapitalize="off" defaultValue={items.join('\n')} />
      <span>{texts[name].hint}</span>
    </label>
  )
  return (
    <DialogForm title={title} action={t.save} submit={save} close={close}>
      {choice('createRooms')}
      {choice('invite')}
      {choice('writeToStrangers')}
      {choice('findUsers')}
      <Switch {...texts.acceptInvitations} isOn={chosen.value.acceptInvitations} change={isOn => { choose('acceptInvitations', isOn) }} />
      <label class="field">
        <span>{texts.editWindow.label}</span>
        <select value={chosen.value.editWindow} onChange={event => { choose('editWindow', Number(event.currentTarget.value)) }}>
          {[...new Set([...editWindows, old.editWindow ?? 0])].sort((a, b) => a - b).map(seconds => (
            <option key={seconds} value={seconds}>{seconds ? durationOf(seconds, t) : texts.editWindow.none}</option>
          ))}
        </select>
      </label>
      {list('forbiddenWords', old.forbiddenWords)}
      {allowed && list('allowedWords', allowed)}
      {list('forbiddenLinks', old.forbiddenLinks)}
      {choice('onForbidden')}
    </DialogForm>
  )
}
