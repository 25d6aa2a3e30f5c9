// The field in which messages are written, with drafts, answers, edits and mentions.
import type { Message, Room, Thread, User } from '@madang/chat'
import { useSignal, type Signal } from '@preact/signals'
import { useCallback, useLayoutEffect, useRef } from 'preact/hooks'
import { PersonAvatar } from './avatar'
import { mentionOf, previewOf, textOf } from './content'
import { useTexts, useUi } from './context'
import { showEmoji } from './emoji'
import { EnterKey } from './enter'
import { Icon, IconButton } from './icons'
import { userFor } from './names'

// Intent is what the next message does: answer a message or change one.
export interface Intent { kind: 'reply' | 'edit'; message: Message }

interface Props {
  room: Room
  me: string
  thread?: Thread | undefined   // the composer writes into this thread; use a new key for another one
  intent: Signal<Intent | null> // each composer has its own, which reply and edit of its feed's Actions set
  sent: () => void              // call toNewest of the feed here
}

const isPhone = matchMedia('(pointer: coarse)').matches // on its keyboard Enter starts a new line

export function Composer({ room, me, thread, intent, sent }: Props) {
  const view = thread ?? room.timeline
  const draftKey = thread ? `${room.id}/${thread.seq}` : room.id
  const people = () => [...new Map([...view.messages.map(m => m.from), ...room.people ?? []].map(u => [u.id, u])).values()]
  const ui = useUi()
  const t = useTexts()
  const ref = useRef<HTMLTextAreaElement>(null)
  const isEmpty = useSignal(true)
  const matches = useSignal<readonly User[]>([])
  const chosen = useSignal(0)
  const mentioned = useRef(new Map<string, string>()) // by the name as it stands in the text

  const fit = () => {
    const field = ref.current
    if (!field) return
    isEmpty.value = !field.value.trim()
    field.style.height = 'auto'
    field.style.height = `${field.scrollHeight + 2}px`
  }
  const fill = (text: string) => {
    if (!ref.current) return
    ref.current.value = text
    fit()
  }

  const send = useCallback(() => {
    const field = ref.current
    const text = field?.value.trim()
    if (!field || !text) return
    const { kind, message } = intent.peek() ?? {}
    const mentions = [...mentioned.current].filter(([name]) => text.includes(name)).map(([, id]) => id)
    if (kind === 'edit' && message) {
      if (text !== textOf(message, t)) room.edit(message, { ...message.data as object, text })
    } else {
      const destination = thread ?? room
      destination.send({ data: { text }, ...mentions.length && { mentions }, ...message?.seq !== undefined && { replyTo: message.seq } })
    }
    intent.value = null
    matches.value = []
    if (kind === 'edit') return // the draft returns to the field
    mentioned.current.clear()
    ui.drafts.set(me, draftKey, '')
    fill('')
    sent()
  }, [room, me])

  // Enter takes the chosen person while there is a choice. The last syllable of a Korean name is still being written then.
  const enter = useCallback(() => {
    const user = matches.value[chosen.value]
    if (user) mention(user)
    else send()
  }, [send])
  useLayoutEffect(() => {
    fill(ui.drafts.get(me, draftKey))
    if (!isPhone) ui.offerFocus(ref.current)
    return ref.current && !isPhone ? new EnterKey(enter).attach(ref.current) : undefined
  }, [enter])

  const now = intent.value
  useLayoutEffect(() => {
    if (!now) return undefined
    ref.current?.focus()
    if (now.kind !== 'edit') return undefined
    fill(textOf(now.message, t))
    return () => { fill(ui.drafts.get(me, draftKey)) }
  }, [now])

  const cancel = () => {
    intent.value = null
    ref.current?.focus()
  }

  // The word before the cursor, if it begins with @.
  const mentionStart = () => {
    const field = ref.current
    return field ? /(?:^|\s)@([^\s@]*)$/.exec(field.value.slice(0, field.selectionStart)) : null
  }
  const input = () => {
    fit()
    const text = ref.current?.value ?? ''
    if (intent.value?.kind !== 'edit') ui.drafts.set(me, draftKey, text)
    if (text) room.startTyping()
    const word = mentionStart()?.[1]?.toLowerCase()
    chosen.value = 0
    matches.value = word === undefined ? [] : people()
      .filter(u => u.id !== me && (u.name.toLowerCase().includes(word) || u.id.toLowerCase().startsWith(word))).slice(0, 6)
  }
  const insert = (text: string, from: number) => {
    ref.current?.focus()
    ref.current?.setRangeText(text, from, ref.current.selectionStart, 'end')
    input()
  }
  const mention = (user: User) => {
    const word = mentionStart()?.[1] ?? ''
    const name = mentionOf(user.name)
    mentioned.current.set(name, user.id)
    insert(`${name} `, (ref.current?.selectionStart ?? 0) - word.length - 1)
    matches.value = []
  }

  const key = (event: KeyboardEvent) => {
    const user = matches.value[chosen.value]
    if (user && !event.isComposing && ['Tab', 'ArrowDown', 'ArrowUp', 'Escape'].includes(event.key)) {
      event.preventDefault()
      event.stopPropagation()
      const n = matches.value.length
      if (event.key === 'Escape') matches.value = []
      else if (event.key.startsWith('Arrow')) chosen.value = (chosen.value + (event.key === 'ArrowDown' ? 1 : n - 1)) % n
      else mention(user)
    } else if (event.key === 'Escape' && intent.value) {
      event.stopPropagation()
      cancel()
    } else if (event.key === 'ArrowUp' && !event.altKey && !ref.current?.value && !intent.value) {
      const last = view.messages.findLast(m => m.from.id === me && m.seq !== undefined && !m.deleted && m.type === 'text')
      if (last) {
        event.preventDefault()
        intent.value = { kind: 'edit', message: last }
      }
    }
  }

  return (
    <div class="composer">
      {matches.value.length > 0 && (
        <ul class="mentions" id="mentions" role="listbox" aria-label={t.mention}>
          {matches.value.map((user, i) => (
            <li
              key={user.id} id={`mention-${i}`} role="option" aria-selected={i === chosen.value}
              onPointerDown={event => { event.preventDefault(); mention(user) }}
            ><PersonAvatar user={user} small />{user.name}<span>{userFor(user.name) === user.id ? '' : user.id}</span></li>
          ))}
        </ul>
      )}
      {now && (
        <div class="intent">
          <Icon name={now.kind} />
          <p><b>{now.kind === 'edit' ? t.editing : t.replyingTo(now.message.from.name)}</b><span>{previewOf(now.message, t)}</span></p>
          <IconButton icon="close" label={t.cancel} onClick={cancel} />
        </div>
      )}
      <form
        class="compose" onKeyDown={key}
        onSubmit={event => {
          event.preventDefault()
          send()
          ref.current?.focus()
        }}
      >
        <IconButton
          icon="smile" label={t.emoji}
          onClick={event => { showEmoji(ui.overlay, event.currentTarget as Element, t.emoji, emoji => { insert(emoji, ref.current?.selectionStart ?? 0) }) }}
        />
        <textarea
          ref={ref} rows={1} dir="auto" aria-label={t.writeTo(room.name)} placeholder={t.write} onInput={input}
          aria-autocomplete="list" aria-controls={matches.value.length ? 'mentions' : undefined}
          aria-activedescendant={matches.value.length ? `mention-${chosen.value}` : undefined}
        />
        <button type="submit" class="icon-button send" aria-label={now?.kind === 'edit' ? t.save : t.send} title={t.send} disabled={isEmpty.value}>
          <Icon name={now?.kind === 'edit' ? 'check' : 'send'} />
        </button>
      </form>
    </div>
  )
}
