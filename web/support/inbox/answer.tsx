// The foot of a conversation: the field for answers, or the button that gives the operator the right to write.
import type { Room } from '@madang/chat'
import { canChange } from '@madang/chat/display'
import { useSignal, type Signal } from '@preact/signals'
import { useEffect, useRef } from 'preact/hooks'
import { Composer, type Intent } from '../../ui/composer'
import { useFileLimits } from '../../ui/files/hooks'
import { useChanges } from '../../ui/live'
import { useCannedChoice } from './canned-choice'
import { useApp, useDesk, useTexts } from './context'
import { isFree } from './desk'
import { isAsShown } from './header'

interface Props { id: string; isSpam: boolean; room: Room; intent: Signal<Intent | null>; sent: Signal<number> }

export function Answer({ id, isSpam, room, intent, sent }: Props) {
  const { ui: { overlay } } = useApp()
  const desk = useDesk()
  const t = useTexts()
  useChanges(room)
  const limits = useFileLimits(desk.chat)
  const box = useRef<HTMLDivElement>(null)
  const choice = useCannedChoice(box)
  const ticket = desk.tickets.value[id]
  const hasField = desk.isMine(ticket) || isFree(ticket)

  // An operator can write only after the job's invitation. A held answer stays in the field, so no failure can lose it.
  const held = useSignal<(() => void) | null>(null)
  const canWrite = () => room.role !== undefined && desk.isMine(desk.tickets.value[id])
  useEffect(() => {
    const send = held.value
    if (!send || (hasField && !canWrite())) return
    held.value = null
    if (hasField) send()
  })
  const claim = async (isExpected: typeof isFree) => {
    let isWon = false
    await overlay.attempt(async () => {
      isWon = await desk.claim(id, isExpected)
      if (!isWon) overlay.toast(() => t.changedMeanwhile)
    })
    return isWon
  }
  const gate = (send: () => void) => {
    if (choice.pick() || held.value) return
    if (canWrite()) {
      send()
      return
    }
    held.value = send
    if (desk.isMine(desk.tickets.value[id])) return
    void claim(now => isFree(now) || desk.isMine(now)).then(isWon => { if (!isWon) held.value = null })
  }

  const offer = (text: string, action: string) => (
    <div class="offer">
      <p>{text}</p>
      <button type="button" class="button" onClick={() => { void claim(isAsShown(ticket)) }}>{action}</button>
    </div>
  )
  if (!ticket) return offer(isSpam ? t.isSpam : t.isClosed, t.reopen)
  if (!hasField) return ticket.status === 'open' ? offer(t.isWith(desk.nameOf(ticket.operator)), t.takeOver) : null
  return (
    <div class="answer" ref={box}>
      {isFree(ticket) && offer(t.isFree, t.take)}
      <p class="hint" role="status">{held.value ? t.held : t.answerHint}</p>
      {choice.list}
      <Composer
        room={room} me={desk.me} limits={limits} intent={intent} sent={sent} label={t.answer} gate={gate}
        canEdit={message => canChange(desk.chat, room, message)}
      />
    </div>
  )
}
