// The field below the rows, or the reason why the viewer cannot write, and one line for the state of the chat.
import { excessOf, textOfData } from '@madang/chat/display'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { useTexts, useUi } from '../../ui/context'
import { EnterKey } from '../../ui/enter'
import { IconButton } from '../../ui/icons'
import { useValue } from '../../ui/live'
import { explain } from '../../ui/texts'
import { durationOf } from '../../ui/time'
import { cheerName } from './cheers'
import type { Draft } from './draft'
import { useSuggestions } from './emotes'
import { isGuest, useRights, type Scene } from './scene'
import { useLiveTexts } from './texts'

const usualDelivery = 2000 // ms

interface Props {
  scene: Scene
  draft: Draft
  isReplay: boolean
  onLogin: (() => void) | undefined
  onSend: () => void
}

// useCountdown returns the time that is left, such as 0:07. It is empty afterwards.
function useCountdown(end: number | undefined): string {
  const { clock } = useUi()
  const [, setTick] = useState(0)
  const left = Math.max(0, (end ?? 0) - clock.now())
  useEffect(() => {
    if (left === 0) return undefined
    const timer = setTimeout(setTick, left % 1000 || 1000, left)
    return () => {
      clearTimeout(timer)
    }
  })
  const seconds = Math.ceil(left / 1000)
  const parts = [seconds / 3600, (seconds / 60) % 60, seconds % 60].map(part =>
    String(Math.floor(part)).padStart(2, '0'),
  )
  return seconds > 0 ? parts.join(':').replace(/^(00:)?0?/, '') : ''
}

// useRefused returns refused texts of the outbox to the field. After a reload, no call of post waits for them.
function useRefused({ connected }: Scene, draft: Draft): void {
  const { overlay, texts } = useUi()
  useEffect(() => {
    if (!connected) return undefined
    const { chat, room } = connected
    const restore = () => {
      // The first refusal can arrive before the login has replaced the draft.
      if (draft.user !== chat.me.id || !chat.refusedRooms.includes(room)) return
      for (const message of room.messages) {
        const text = message.status === 'refused' && !message.seq && !message.files.length && textOfData(message.data)
        if (!text) continue
        draft.restore(text)
        room.discard(message)
        overlay.toast(() => explain(message.problem, texts.value))
      }
    }
    restore()
    return room.on('change', restore)
  }, [connected, draft])
}

export function Foot({ scene, draft, isReplay, onLogin, onSend }: Props) {
  const { chat, room, feed, connected, cdnRoom } = scene
  const t = useTexts()
  const own = useLiveTexts()
  const rights = useRights(scene)
  useRefused(scene, draft)
  const isOffline = useValue(chat, () => !!connected?.chat.behind || ['connecting', 'offline'].includes(chat.status))
  const isSuspended = useValue(chat, () => connected?.chat.suspended)
  const asksForLogin = useValue(chat, () => isGuest(chat))
  const hasLoginFailed = useValue(cdnRoom ?? null, () => cdnRoom?.loginFailed) || scene.isStandIn
  const isSkipping = useValue(feed, () => feed.isSkipping)
  const feedBan = useValue(feed, () => feed.ban)
  const ban = useValue(cdnRoom ?? null, () => cdnRoom?.ban) ?? feedBan
  const isFrozen = useValue(room, () => room.frozen)
  const slowMode = useValue(room, () => room.slowMode)
  const minLevel = useValue(room, () => room.minLevel)
  const noRepeats = useValue(room, () => room.noRepeats)
  const maxLength = useValue(room, () => room.maxLength)
  const isSlowed = slowMode > 0 && !rights?.canModerate
  const slowedUntil = isSlowed ? draft.sentAt.value + slowMode * 1000 : undefined
  const wait = useCountdown(ban ? ban.until : rights?.isMuted ? room.mutedUntil : slowedUntil)
  const isClosed = rights?.isFrozen ?? isFrozen
  const muted = rights?.isMuted && (room.muteReason ? own.mutedFor(room.muteReason) : own.muted)
  const banned = ban && (ban.reason ? own.bannedFor(ban.reason) : t.problem.banned)
  const obstacles = [banned, isClosed && own.closed, muted, hasLoginFailed && own.loginFailed]
  const obstacle = isReplay ? banned : obstacles.find(Boolean)
  const showsRules = !isReplay && !ban // A banned viewer receives no changes of the room's settings.
  const rules = [
    minLevel > 0 && own.minLevelOn(String(minLevel)),
    noRepeats && own.noRepeatsOn,
    slowMode > 0 && own.slowMode(durationOf(slowMode, t)),
  ]
  const excess = obstacle || isReplay || !rights ? 0 : excessOf(draft.text.value.trim(), { maxLength })
  const notes = [
    excess > 0 && <span role="status">{t.tooLong(excess)}</span>,
    isSuspended && t.problem.suspended,
    isOffline && own.connecting,
    (!isReplay || ban) && wait && own.wait(wait),
    isSkipping && own.skipping,
    showsRules && isFrozen && !isClosed && own.closed,
    showsRules && rules.filter(Boolean).join(' · '),
  ]
  const note = <p class="hint live-state">{notes.find(Boolean)}</p>
  const reason = obstacle && (
    <p role="status" title={obstacle}>
      {obstacle}
    </p>
  )
  if (isReplay) {
    return (
      <div class="live-foot">
        {reason && <div class="live-entry">{reason}</div>}
        {note}
      </div>
    )
  }

  return (
    <div class="live-foot">
      {banned && <Unsent draft={draft} />}
      <div class="live-entry">
        {reason}
        {!obstacle && asksForLogin && onLogin && (
          <button type="button" class="button button-main" onClick={onLogin}>
            {own.logIn}
          </button>
        )}
        {rights && (
          <Field
            scene={scene}
            isHidden={!!obstacle}
            mustWait={wait !== '' || excess > 0}
            draft={draft}
            onSend={onSend}
          />
        )}
      </div>
      {note}
    </div>
  )
}

// Unsent shows the text of a field that a ban has hidden.
function Unsent({ draft }: { draft: Draft }) {
  const t = useTexts()
  const discard = () => {
    draft.text.value = ''
  }
  if (!draft.text.value) return null
  return (
    <p class="live-unsent">
      <bdi>{draft.text.value}</bdi>{' '}
      <button type="button" class="link" onClick={discard}>
        {t.discard}
      </button>
    </p>
  )
}

interface FieldProps {
  scene: Scene
  isHidden: boolean // The field keeps its text through a mute or a freeze.
  mustWait: boolean
  draft: Draft
  onSend: () => void
}

function Field({ scene: { chat, room, feed }, isHidden, mustWait, draft, onSend }: FieldProps) {
  const { overlay } = useUi()
  const t = useTexts()
  const own = useLiveTexts()
  const field = useRef<HTMLInputElement>(null)
  const changed = (text: string) => {
    draft.text.value = text
  }
  const suggestions = useSuggestions(field, changed)
  const send = async () => {
    const input = field.current
    const text = input?.value.trim()
    if (!input || !text || mustWait || excessOf(text, room) > 0) return
    input.value = ''
    changed('')
    suggestions.update()
    draft.sent(chat.now())
    onSend()
    const late = setTimeout(overlay.toast, usualDelivery, () => t.waiting)
    try {
      await feed.post(text)
      draft.sent(chat.now())
    } catch (error) {
      draft.restore(text)
      draft.sent(0)
      overlay.toast(() => explain(error, t))
    }
    clearTimeout(late)
  }
  const pressEnter = () => suggestions.accept() || send()
  const latest = useRef(pressEnter)
  latest.current = pressEnter
  useLayoutEffect(() => {
    const enter = new EnterKey(
      () => void latest.current(),
      () => false,
    )
    return field.current ? enter.attach(field.current) : undefined
  }, [])
  useLayoutEffect(
    () =>
      draft.text.subscribe(text => {
        if (field.current && field.current.value !== text) field.current.value = text
      }),
    [draft],
  )
  return (
    <div class="live-field" hidden={isHidden}>
      {suggestions.list}
      <input
        {...suggestions.attributes}
        ref={field}
        onInput={event => {
          changed(event.currentTarget.value)
          suggestions.update()
        }}
        aria-label={t.write}
        placeholder={t.write}
        dir="auto"
        autocomplete="off"
        enterKeyHint="send"
      />
      <IconButton icon="heart" label={own.cheer} onClick={() => room.cheer(cheerName)} />
      <IconButton icon="send" class={mustWait ? '' : 'live-send'} label={t.send} onClick={() => void send()} />
    </div>
  )
}
