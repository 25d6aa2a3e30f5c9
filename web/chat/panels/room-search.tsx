// Searches the messages of one room by words, by their writer, or by both.
import type { Member, Message, User } from '@madang/chat'
import { useSignal } from '@preact/signals'
import { useLayoutEffect, useMemo, useRef } from 'preact/hooks'
import { PersonAvatar } from '../../ui/avatar'
import { nameOf } from '../../ui/content'
import { Icon } from '../../ui/icons'
import { SearchField } from '../../ui/search-field'
import { shortTime } from '../../ui/time'
import { useApp, useTexts } from '../context'
import { Excerpt } from '../excerpt'
import { PanelFrame, type PanelProps } from '../panel-frame'
import { PersonLine } from '../person'
import { useSettled } from '../settled'
import { MemberSearch } from './member-search'
import { Paged } from './paged'
import { usePanelTexts } from './texts'

export function RoomSearch({ chat, room, panel }: PanelProps) {
  const t = useTexts()
  const own = usePanelTexts()
  const { ui } = useApp()
  const typed = useSignal('')
  const writer = useSignal<User | null>(null)
  const isChoosing = useSignal(false)
  const words = useSettled(typed.value.trim())
  const from = writer.value?.id
  const found = useMemo(
    () => (words || from ? chat.findMessages(words, { room: room.id, ...(from && { from }) }) : null),
    [room, words, from],
  )

  const body = useRef<HTMLDivElement>(null)
  useLayoutEffect(() => {
    if (!isChoosing.value) ui.offerFocus(body.current?.querySelector('input'))
  }, [isChoosing.value])
  const choose = (user: User | null, isOpen: boolean) => {
    writer.value = user
    isChoosing.value = isOpen
  }
  const member = ({ user }: Member) => (
    <li key={user.id}>
      <button
        type="button"
        class="person"
        onClick={() => {
          choose(user, false)
        }}
      >
        <PersonLine user={user} />
      </button>
    </li>
  )
  const result = (message: Message) => <Result key={message.seq} message={message} words={words} />
  return (
    <PanelFrame title={t.searchInRoom} class="room-search" panel={panel}>
      <div class="panel-body" ref={body}>
        <SearchField label={t.searchInRoom} words={typed} t={t} />
        <button
          type="button"
          class="chip"
          aria-pressed={!!from || isChoosing.value}
          onClick={() => {
            choose(null, !from && !isChoosing.value)
          }}
        >
          <span>{writer.value ? own.writtenBy(writer.value.name) : own.chooseWriter}</span>
          <Icon name={from || isChoosing.value ? 'close' : 'person'} />
        </button>
        {isChoosing.value ? (
          <MemberSearch room={room} row={member} />
        ) : found ? (
          <Paged list={found} empty={own.noMessages} row={result} />
        ) : (
          <p class="panel-note">{own.searchHint}</p>
        )}
      </div>
    </PanelFrame>
  )
}

function Result({ message, words }: { message: Message; words: string }) {
  const t = useTexts()
  const { route } = useApp()
  const name = nameOf(message.from, t)
  return (
    <li class="result">
      <button
        type="button"
        class="person thread-row"
        onClick={() => {
          route.goToMessage(message.room, message.seq ?? 0)
        }}
      >
        <PersonAvatar user={{ ...message.from, name }} small />
        <span class="person-text">
          <b>{name}</b>
          <Excerpt message={message} words={words} />
          <small>{shortTime(message.at, t)}</small>
        </span>
      </button>
    </li>
  )
}
