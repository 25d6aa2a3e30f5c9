// The dialog in which a user chooses the rooms to forward a message to.
import type { Chat, Draft, Message, Problem, Room } from '@madang/chat'
import { excessOf, rightsOf, sectionsOf, textOfData } from '@madang/chat/display'
import { useSignal } from '@preact/signals'
import { useLayoutEffect, useMemo } from 'preact/hooks'
import { previewOf } from '../../ui/content'
import { useChanges } from '../../ui/live'
import { SearchField } from '../../ui/search-field'
import { stylesHook } from '../../ui/sheet'
import { explain } from '../../ui/texts'
import { useApp, useTexts } from '../context'
import { DialogForm } from '../dialog-form'
import { plainLine } from '../preview'
import { fullTitleOf, RoomPicture } from '../room-name'
import { copyOf } from './copy'
import styles from './styles.css?inline'
import { useForwardTexts } from './texts'

const mostShown = 100 // rooms; the search finds the others

const useStyles = stylesHook(styles)

export function Forward({ chat, message, close }: { chat: Chat; message: Message; close: () => void }) {
  useStyles()
  useChanges(chat)
  useChanges(chat.blocks)
  const { route, session, ui } = useApp()
  const t = useTexts()
  const own = useForwardTexts()
  const words = useSignal('')
  const chosen = useSignal<readonly Room[]>([])
  const received = useSignal<number | undefined>(undefined) // bytes, during the download
  const problem = useSignal('')
  const closing = useMemo(() => new AbortController(), [])
  useLayoutEffect(
    () => () => {
      closing.abort()
    },
    [],
  )
  // The order stays fixed, so that a new message cannot move another room under the pointer.
  const rooms = useMemo(
    () =>
      Object.values(sectionsOf(chat.rooms))
        .flat()
        .flatMap(({ room, children }) => [room, ...children]),
    [chat, chat.rooms.length],
  )

  const nameOf = (room: Room) => fullTitleOf(chat, room, t)
  const obstacleIn = (room: Room) => {
    const excess = excessOf(textOfData(message.data) ?? '', room)
    if (!rightsOf(room, chat.rules).canWrite) return own.cannotWrite
    if (message.files.length > 0 && !room.allowsFiles) return t.files.problem.unsupported
    return excess > 0 ? t.tooLong(excess) : undefined
  }
  const opener = (room: Room) =>
    route.canOpen(room.id)
      ? {
          label: t.open,
          run: () => {
            route.go(room.id)
          },
        }
      : undefined
  const post = (room: Room, draft: Draft) => {
    room.post(draft).catch((error: unknown) => {
      const isDropped =
        (error as Problem).code === 'closed' || chat.status === 'logged-out' || session.chat.value !== chat
      const reason = explain(error, t, message.files.length > 0 ? t.files.problem : {})
      if (!isDropped) ui.overlay.toast(() => own.refused(nameOf(room), reason), opener(room))
    })
  }
  const submit = async () => {
    problem.value = ''
    if (message.files.length > 0) received.value = 0
    const count = (bytes: number) => {
      received.value = (received.value ?? 0) + bytes
    }
    const draft = await copyOf(chat, message, { signal: closing.signal, received: count }).catch(
      () => 'failed' as const,
    )
    received.value = undefined
    const targets = chosen.value
    const [first] = targets
    if (closing.signal.aborted || !first) return false
    if (typeof draft !== 'object') {
      const failure = message.files.length > 0 ? own.downloadFailed : t.problem.offline
      problem.value = draft ? failure : own.gone
      return false
    }
    for (const room of targets) post(room, draft)
    const names = new Intl.ListFormat(t.locale).format(targets.map(nameOf))
    ui.overlay.toast(() => own.queued(names), targets.length === 1 ? opener(first) : undefined)
    return true
  }
  const toggle = (room: Room) => {
    chosen.value = chosen.value.includes(room) ? chosen.value.filter(other => other !== room) : [...chosen.value, room]
  }

  const wanted = words.value.trim()
  const isBlocked = ({ peer }: Room) => chat.blocks.items.some(({ id }) => id === peer?.id)
  const matching = rooms
    .filter(room => !isBlocked(room) && nameOf(room).toLowerCase().includes(wanted.toLowerCase()))
    .slice(0, mostShown)
  const shown = new Set([...matching, ...chosen.value]) // a search hides no recipient
  const size = message.files.reduce((sum, file) => sum + file.size, 0)
  return (
    <DialogForm
      title={own.title}
      action={t.forward}
      submit={submit}
      close={close}
      isIncomplete={chosen.value.length === 0}
    >
      <p class="quoted forward-preview" dir="auto">
        {plainLine(previewOf(message, t))}
      </p>
      <SearchField label={own.search} words={words} t={t} />
      <div class="people-found forward-rooms" role="group" aria-label={own.rooms}>
        {matching.length === 0 && (
          <p class="hint" role="status">
            {t.nothingFound(wanted)}
          </p>
        )}
        {[...shown].map(room => {
          const obstacle = obstacleIn(room)
          const isChosen = chosen.value.includes(room)
          return (
            <label key={room.id} class="person option">
              <input
                type="checkbox"
                checked={isChosen}
                disabled={!!obstacle && !isChosen}
                onChange={() => {
                  toggle(room)
                }}
              />
              <span aria-hidden="true">
                <RoomPicture chat={chat} room={room} small />
              </span>
              <span class="person-text">
                <bdi>{nameOf(room)}</bdi>
                {obstacle && <small>{obstacle}</small>}
              </span>
            </label>
          )
        })}
      </div>
      {received.value !== undefined && (
        <label class="field">
          {own.downloading}
          <progress max={size} value={received.value} />
        </label>
      )}
      {problem.value && (
        <p class="problem" role="alert">
          {problem.value}
        </p>
      )}
    </DialogForm>
  )
}
