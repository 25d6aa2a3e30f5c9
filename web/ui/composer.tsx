// The field in which messages are written, with drafts, answers, edits and mentions.
import type { Attachment, Draft, FileLimits, Message, Room, TextDraft, Thread, User } from '@madang/chat'
import { excessOf, isForwarded, wholeRoom } from '@madang/chat/display'
import { effect, useSignal, type Signal } from '@preact/signals'
import type { ComponentChildren, RefObject } from 'preact'
import { useId, useLayoutEffect, useMemo, useRef } from 'preact/hooks'
import { endsInCode, endsInCodeBlock } from './code-marks'
import { nameOf, previewOf, textOf } from './content'
import { useTexts, useUi } from './context'
import type { Intent, Picked } from './drafts'
import { showEmoji } from './emoji'
import { EnterKey } from './enter'
import { isComposing, takeEscape } from './escape'
import { fitHeight, useFittedHeight } from './field-height'
import { groupsOf, useTray } from './files/picking'
import { hasTouch } from './focus'
import { Icon, IconButton } from './icons'
import { useValue } from './live'
import { useMaskNotice } from './masking'
import { Mentions } from './mentions'
import { usePart } from './part'
import { SuggestionList, Suggestions, type Suggestion } from './suggestions'
import { endOf } from './time'

export type { Intent }

// RecorderSlot is what the composer gives to a recorder of voice notes. send accepts a note that is still being encoded.
export interface RecorderSlot { send: (note: Promise<Draft | undefined>) => unknown; field: RefObject<HTMLTextAreaElement | null> }

// ComposerRecorder is the button that starts a recording, and the recorder while it is open.
export interface ComposerRecorder { button: ComponentChildren; draw: ((slot: RecorderSlot) => ComponentChildren) | undefined }

interface Props {
  room: Room
  me: string
  thread?: Thread | undefined   // The composer writes into this thread. Use a new key for another thread.
  label?: string                // names the field instead of the room's name
  gate?: (send: () => void) => void // It decides when the content is sent. Until then it stays in the field.
  limits?: FileLimits | undefined // With limits the composer takes files.
  recorder?: ComposerRecorder | undefined // It is offered wherever files are.
  intent: Signal<Intent | null> // Each composer has its own signal. Set it in reply and edit of the feed's Actions.
  sent: Signal<number>          // It counts the sent messages. Give the feed the same signal.
  canEdit?: (message: Message) => boolean // Without it, the up arrow edits no message.
  canMentionAll?: () => boolean // Without it, no new message mentions the whole room.
  outlet?: { send(draft: TextDraft): { key: string } } // It takes new messages instead of the room or thread.
}

// Composer gives way to a note while the user is muted. The draft returns with the field.
export function Composer(props: Props) {
  const t = useTexts()
  const isMuted = useValue(props.room, room => room?.muted)
  const until = useValue(props.room, room => room?.mutedUntil)
  if (!isMuted) return <Field {...props} />
  return (
    <div class="composer">
      <p class="compose-muted" role="status"><Icon name="lock" />{t.youAreMuted(until === undefined ? '' : endOf(until, t))}</p>
    </div>
  )
}

function Field({ room, me, thread, label, gate, limits, recorder, intent, sent, canEdit, canMentionAll, outlet }: Props) {
  const ui = useUi()
  const t = useTexts()
  const view = thread ?? room.timeline
  const draftKey = thread ? `${room.id}/${thread.seq}` : room.id
  const ref = useRef<HTMLTextAreaElement>(null)
  const listId = useId()
  const isEmpty = useSignal(true)
  const excess = useSignal(0)
  const maxLength = useValue(room, () => room.maxLength)
  const allowsFiles = useValue(room, () => room.allowsFiles)
  const alsoToRoom = useSignal(false)
  const restored = useMemo(() => ui.drafts.getExtras(me, draftKey), [])
  const picked = useSignal<readonly Picked[]>(restored?.picked ?? [])
  const chooser = useRef<HTMLInputElement>(null)
  const Tray = useTray(limits !== undefined)
  const needsCodes = useSignal(false)
  const codes = usePart(() => import('./emoji-codes'), 'replaceCodes', needsCodes.value)
  const watchMask = useMaskNotice(view)
  const mentions = useMemo(() => new Mentions(room, () => {
    const users = [...view.messages.filter(({ event }) => !event).map(({ from }) => from), ...room.people ?? []].filter(canBeMentioned)
    const intended = intent.peek()
    const hasAll = intended?.kind === 'edit' ? intended.message.mentions.includes(wholeRoom.id) : !thread && canMentionAll?.()
    return hasAll ? [...users, wholeRoom] : users
  }), [room, view])
  const suggestions = useMemo(() => new Suggestions(mentions, me), [mentions, me])

  const fit = () => {
    const field = ref.current
    if (!field) return
    isEmpty.value = !field.value.trim()
    excess.value = excessOf(field.value.trim(), room)
    fitHeight(field)
  }
  useFittedHeight(ref)
  useLayoutEffect(fit, [maxLength])
  const fill = (text: string) => {
    if (!ref.current) return
    ref.current.value = text
    fit()
  }

  const post = (text: string, replyTo: number | undefined, inRoom: boolean, files: Attachment[] = []) => {
    const ids = mentions.idsIn(text)
    const destination = outlet ?? thread ?? room
    const { key } = destination.send({ text, files, inRoom, ...ids.length && { mentions: ids }, ...replyTo && { replyTo } })
    watchMask(key, text)
    sent.value++
  }
  const postFiles = async (text: string, replyTo: number | undefined, inRoom: boolean) => {
    const groups = groupsOf(picked.value)
    picked.value = []
    for (const [i, files] of (await groups).entries()) post(i === 0 ? text : '', replyTo, inRoom, files)
  }
  const postNote = async (encoding: Promise<Draft | undefined>) => {
    const replyTo = intent.peek()?.message.seq
    const inRoom = alsoToRoom.value
    intent.value = null
    alsoToRoom.value = false
    const note = await encoding
    if (!note) return
    const destination = thread ?? room
    destination.send({ ...note, inRoom, ...replyTo && { replyTo } })
    sent.value++
  }
  const change = (message: Message, text: string) => {
    const oldText = textOf(message, t)
    const isRefused = message.status === 'refused'
    if (isRefused) room.discard(message)
    if (isRefused && message.seq === undefined) {
      post(text, message.replyTo, message.meta?.['in_room'] === true, message.files.flatMap(({ local }) => local ?? []))
    } else if (isRefused || text !== oldText) {
      room.edit(message, { ...message.data as object, text }, { mentions: mentions.idsAfterEdit(oldText, message.mentions, text) })
      watchMask(message.key, text)
    }
  }
  const send = () => {
    const text = ref.current?.value.trim() ?? ''
    const intended = intent.peek()
    const hasFiles = picked.value.length > 0 && room.allowsFiles && intended?.kind !== 'edit'
    if (!text && !hasFiles && !editsCaption(intended)) return
    if (intended?.kind === 'edit') change(intended.message, text)
    intent.value = null
    suggestions.show()
    if (intended?.kind === 'edit') return // the draft returns to the field
    if (hasFiles) void postFiles(text, intended?.message.seq, alsoToRoom.value)
    else post(text, intended?.message.seq, alsoToRoom.value)
    alsoToRoom.value = false
    ui.drafts.set(me, draftKey, '', text)
    fill('')
  }
  const request = () => {
    if (excessOf(ref.current?.value.trim() ?? '', room) > 0) return
    if (gate && (ref.current?.value.trim() || picked.value.length > 0)) gate(send)
    else send()
  }

  const beforeCursor = () => ref.current?.value.slice(0, ref.current.selectionStart) ?? ''
  // The word before the cursor, if it begins with @.
  const typedMention = () => /(?:^|\s)@([^\s@]*)$/.exec(beforeCursor())?.[1]
  const typedCode = () => endsInCode(beforeCursor()) ? undefined : /(?:^|\s)(:[a-z+][\w+-]+)$/.exec(beforeCursor())?.[1]
  const replaceCodes = () => {
    const typed = beforeCursor()
    if (/(?<!\w):[\w+-]/.test(typed)) needsCodes.value = true
    const replaced = typeof codes === 'object' ? codes.replaceCodes(typed) : typed
    if (replaced !== typed) ref.current?.setRangeText(replaced, 0, typed.length, 'end')
  }
  const input = (event?: InputEvent) => {
    if (!event?.isComposing) replaceCodes()
    fit()
    const text = ref.current?.value ?? ''
    if (intent.value?.kind !== 'edit') ui.drafts.set(me, draftKey, text)
    if (text) room.startTyping()
    const code = typedCode()
    if (code && typeof codes === 'object') suggestions.showEmoji(codes.completeCode(code))
    else suggestions.show(typedMention())
  }
  useLayoutEffect(() => { if (typeof codes === 'object' && beforeCursor()) input() }, [codes])
  const insert = (text: string, from: number) => {
    ref.current?.focus()
    ref.current?.setRangeText(text, from, ref.current.selectionStart, 'end')
    input()
  }
  const complete = (user: Suggestion) => {
    const word = user.emoji ? typedCode()?.slice(1) : typedMention()
    if (word === undefined) suggestions.show() // the cursor has left the word
    else insert(`${user.emoji ?? mentions.pick(user)} `, (ref.current?.selectionStart ?? 0) - word.length - 1)
  }

  // Enter takes the chosen person while there is a choice. The last syllable of a Korean name is still being written then.
  const enter = () => {
    if (suggestions.chosen) complete(suggestions.chosen)
    else request()
  }
  useLayoutEffect(() => {
    const draft = ui.drafts.get(me, draftKey)
    if (draft) ui.drafts.set(me, draftKey, draft) // from now on it is also this tab's draft
    fill(draft)
    mentions.learn(draft)
    if (hasTouch || !ref.current) return undefined // on a phone's keyboard Enter starts a new line
    ui.offerFocus(ref.current)
    return new EnterKey(enter, () => !suggestions.chosen && endsInCodeBlock(beforeCursor())).attach(ref.current)
  }, [suggestions])

  useLayoutEffect(() => {
    const reply = restored?.reply
    if (!reply || intent.peek()) return
    intent.value = reply
    room.message(reply.message.seq ?? 0).then(found => { // it may have been deleted while the room was closed
      if ((!found || found.deleted) && intent.peek() === reply) intent.value = null
    }, () => undefined)
  }, [])

  const now = intent.value
  useLayoutEffect(() => effect(() => {
    const extras = { picked: picked.value, reply: intent.value?.kind === 'reply' ? intent.value : null }
    if (me) ui.drafts.setExtras(me, draftKey, extras)
  }), [me, draftKey])
  useLayoutEffect(() => {
    if (!now || now === restored?.reply) return undefined
    ref.current?.focus()
    if (now.kind !== 'edit') return undefined
    fill(textOf(now.message, t))
    mentions.learn('', now.message.mentions)
    if (now.message.mentions.includes(wholeRoom.id)) mentions.pick(wholeRoom) // it wins over a user named "all"
    return () => { fill(ui.drafts.get(me, draftKey)) }
  }, [now])

  useLayoutEffect(() => { // the preview of a message must not outlast it
    if (!now) return undefined
    return view.on('change', () => {
      const current = [thread?.root, ...view.messages].find(message => message?.key === now.message.key)
      if (current ? current.deleted : now.message.expiresAt) intent.value = null
    })
  }, [now])

  const cancel = () => {
    intent.value = null
    ref.current?.focus()
  }
  const press = (event: KeyboardEvent) => {
    if (isComposing(event)) return
    const user = suggestions.chosen
    if (user && ['Tab', 'ArrowDown', 'ArrowUp', 'Escape'].includes(event.key)) {
      event.preventDefault()
      event.stopPropagation()
      if (event.key === 'Escape') suggestions.show()
      else if (event.key === 'Tab') complete(user)
      else suggestions.move(event.key === 'ArrowDown' ? 1 : -1)
    } else if (intent.value && takeEscape(event)) {
      cancel()
    } else if (event.key === 'ArrowUp' && !event.altKey && !ref.current?.value && !intent.value) {
      const last = view.messages.findLast(m => m.from.id === me && m.seq !== undefined && !m.deleted && m.type === 'text')
      if (!last || isForwarded(last) || !canEdit?.(last)) return
      event.preventDefault()
      intent.value = { kind: 'edit', message: last }
    }
  }
  const submit = (event: Event) => {
    event.preventDefault()
    request()
    ref.current?.focus()
  }
  const pickEmoji = (event: MouseEvent) => {
    showEmoji(ui.overlay, event.currentTarget as Element, t.emoji, emoji => { insert(emoji, ref.current?.selectionStart ?? 0) })
  }
  const pickFiles = () => {
    if (Tray === 'failed') ui.overlay.toast(() => t.problem.offline)
    else chooser.current?.click()
  }

  const hasSuggestions = suggestions.users.value.length > 0
  const isEdit = now?.kind === 'edit'
  const takesFiles = limits !== undefined && allowsFiles && !isEdit
  const hasFiles = takesFiles && picked.value.length > 0
  const placeholder = thread ? t.threadLink.write : t.write
  const composer = (
    <div class="composer">
      {hasSuggestions && <SuggestionList id={listId} suggestions={suggestions} pick={complete} />}
      {now && <IntentBar intent={now} cancel={cancel} />}
      <form class="compose" onKeyDown={press} onSubmit={submit}>
        <IconButton icon="smile" label={t.emoji} onClick={pickEmoji} />
        <textarea
          ref={ref} rows={1} dir="auto" onInput={input} onBlur={() => { suggestions.show() }}
          aria-label={label ?? (thread ? t.threadLink.reply : t.writeTo(room.name))} placeholder={hasFiles ? t.files.caption : placeholder}
          aria-autocomplete="list" aria-controls={hasSuggestions ? listId : undefined}
          aria-activedescendant={hasSuggestions ? `${listId}-${suggestions.index.value}` : undefined}
        />
        {takesFiles && Tray && <IconButton icon="attach" label={t.files.attach} onClick={pickFiles} />}
        {takesFiles && recorder?.button}
        <button
          type="submit" class="icon-button send" aria-label={isEdit ? t.save : t.send} title={isEdit ? t.save : t.send}
          disabled={(isEmpty.value && !hasFiles && !editsCaption(now)) || excess.value > 0}
        >
          <Icon name={isEdit ? 'check' : 'send'} />
        </button>
      </form>
      {takesFiles && recorder?.draw?.({ send: postNote, field: ref })}
      {excess.value > 0 && <p class="refusal" role="status">{t.tooLong(excess.value)}</p>}
      {thread && !isEdit && (
        <label class="also-to-room">
          <input type="checkbox" checked={alsoToRoom.value} onChange={event => { alsoToRoom.value = event.currentTarget.checked }} />
          {t.threadLink.alsoToRoom}
        </label>
      )}
    </div>
  )
  return <>{takesFiles && typeof Tray === 'function' && <Tray picked={picked} limits={limits} input={chooser} field={ref} />}{composer}</>
}

// A caption may be empty, since its message still has the files.
const editsCaption = (intent: Intent | null) => intent?.kind === 'edit' && intent.message.files.length > 0

// Guests, services and deleted users have a "~" in their id, and no inbox.
const canBeMentioned = (user: User) => !user.id.includes('~')

function IntentBar({ intent: { kind, message }, cancel }: { intent: Intent; cancel: () => void }) {
  const t = useTexts()
  return (
    <div class="intent">
      <Icon name={kind} />
      <p><b>{kind === 'edit' ? t.editing : t.replyingTo(nameOf(message.from, t))}</b><span>{previewOf(message, t)}</span></p>
      <IconButton icon="close" label={t.cancel} onClick={cancel} />
    </div>
  )
}
