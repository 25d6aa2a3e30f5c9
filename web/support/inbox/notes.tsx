// The team's notes on a conversation. They are messages of the room "desk", and have their own column, colour and field.
import type { Message } from '@madang/chat'
import { canChange } from '@madang/chat/display'
import { useEffect, useMemo, useState } from 'preact/hooks'
import { nameOf } from '../../ui/content'
import { Icon, IconButton } from '../../ui/icons'
import { useChanges } from '../../ui/live'
import { explain } from '../../ui/texts'
import { exactTime, shortTime } from '../../ui/time'
import { deskRoom } from '../wire'
import { useApp, useDesk, useTexts } from './context'
import { textIn } from './desk'

// useRecords returns the notes and records of a conversation. It joins those that a search finds with the newest messages of the desk, oldest first.
export function useRecords(id: string): Message[] {
  const desk = useDesk()
  const found = useMemo(() => desk.chat.findMessages(id, { room: deskRoom }), [id])
  useChanges(found)
  useEffect(() => { if (found.hasMore) found.more().catch(() => undefined) }, [found.items]) // a reconnect loads them again
  useEffect(() => desk.room.on('revised', () => { found.reload().catch(() => undefined) }), [found])
  const all = new Map([...found.items, ...desk.messages.value].map(message => [message.seq ?? message.key, message]))
  return [...all.values()].filter(({ data }) => textIn(data, 'conversation') === id).sort((a, b) => a.at - b.at)
}

export function Notes({ id, notes }: { id: string; notes: Message[] }) {
  const { ui: { drafts } } = useApp()
  const { room, me } = useDesk()
  const t = useTexts()
  const draftKey = `note.${id}`
  const [text, setText] = useState(() => drafts.get(me, draftKey))
  const type = (typed: string, sent?: string) => {
    setText(typed)
    drafts.set(me, draftKey, typed, sent)
  }
  const add = (event: Event) => {
    event.preventDefault()
    if (text.trim()) room.send({ type: 'note', data: { conversation: id, text: text.trim() } })
    type('', text)
  }
  return (
    <section class="notes" aria-label={t.notes}>
      <h2><Icon name="lock" />{t.notes}</h2>
      <p>{t.notesHint}</p>
      {notes.length > 0 && <ul>{notes.map(note => <Note key={note.key} note={note} />)}</ul>}
      <form onSubmit={add} onKeyDown={event => { if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) add(event) }}>
        <textarea rows={2} dir="auto" aria-label={t.note} placeholder={t.note} value={text} onInput={event => { type(event.currentTarget.value) }} />
        <button type="submit" class="button" disabled={!text.trim()}>{t.addNote}</button>
      </form>
    </section>
  )
}

function Note({ note }: { note: Message }) {
  const { ui: { overlay } } = useApp()
  const { chat, room } = useDesk()
  const t = useTexts()
  const [, render] = useState(0)
  useChanges(chat.rules)
  const isRefused = note.status === 'refused'
  const remove = async () => {
    if (isRefused) room.discard(note)
    else if (await overlay.ask(t.deleteNoteAsk, t.delete)) room.delete(note)
  }
  const checkAgain = () => { render(chat.now()) } // The time for a deletion may have passed since the last render.
  return (
    <li onPointerEnter={checkAgain} onFocusCapture={checkAgain}>
      <div>
        <b>{nameOf(note.from, t)}</b>
        <span title={exactTime(note.at, t)}>{note.status === 'waiting' ? t.waiting : shortTime(note.at, t)}</span>
        {(isRefused || canChange(chat, room, note)) && <IconButton icon="trash" label={t.deleteNote} onClick={() => { void remove() }} />}
      </div>
      <p dir="auto">{textIn(note.data, 'text')}</p>
      {isRefused && <p class="problem" role="alert">{explain(note.problem, t)} <button type="button" class="link" onClick={() => { room.retry(note) }}>{t.retry}</button></p>}
    </li>
  )
}
