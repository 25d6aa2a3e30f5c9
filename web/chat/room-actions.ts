// The actions of the rows in a room's timeline and threads.
import type { Chat, Room } from '@madang/chat'
import { useComputed, type Signal } from '@preact/signals'
import { h } from 'preact'
import { useMemo } from 'preact/hooks'
import type { Intent } from '../ui/composer'
import { useValue } from '../ui/live'
import type { Actions } from '../ui/row-props'
import { markUnread } from './choices'
import { useApp } from './context'
import { showForward } from './forward/opening'
import { LinkCard } from './link-card'
import type { Panel } from './panel-frame'
import { showProfile } from './profile-card'
import { showReport } from './report-opening'
import { RestrictItems } from './restrict'
import { useRights } from './rights'
import { MessageSlot } from './slot'
import { VoiceNote } from './voice/loading'

export function useActions(chat: Chat, room: Room, intent: Signal<Intent | null>, panel: Signal<Panel | null>): Actions {
  const app = useApp()
  const { host, route, ui } = app
  const me = useValue(chat, c => c?.me.id) ?? ''
  const isGuest = app.session.isGuest.value
  const { canModerate } = useRights(chat, room)
  const hasLinks = useComputed(() => route.hasLinks).value
  const hasForward = host.enables('forward') && !isGuest
  return useMemo<Actions>(() => ({
    ui, chat, room, me, isGuest, canModerate, VoiceNote, LinkCard,
    jump: seq => { route.goToMessage(room.id, seq) },
    reply: message => { intent.value = { kind: 'reply', message } },
    edit: message => { intent.value = { kind: 'edit', message } },
    pin: ({ seq = 0 }, on) => { void ui.overlay.attempt(() => room.moderation.pin(seq, on)) },
    showUser: (user, anchor) => { showProfile(app, chat, user, anchor) },
    linkTo: hasLinks ? ({ seq = 0 }) => route.linkToMessage(room.id, seq) : undefined,
    drawOwn: (message, children) => host.draws(message) ? h(MessageSlot, { message, children }) : undefined,
    openThread: seq => { panel.value = { kind: 'thread', seq } },
    moderate: canModerate ? message => h(RestrictItems, { chat, room, message }) : undefined,
    report: isGuest ? undefined : message => showReport(app, chat, room, message),
    forward: hasForward ? message => showForward(app, chat, message) : undefined,
    markUnread: () => markUnread(app, room),
  }), [room, me, isGuest, canModerate, hasLinks, hasForward])
}
