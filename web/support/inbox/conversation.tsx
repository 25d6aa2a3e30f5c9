// One conversation: its header, its messages and the answer, with the visitor's details and the notes beside them.
import type { Message, Room, User } from '@madang/chat'
import { useSignal } from '@preact/signals'
import { useEffect, useLayoutEffect, useMemo } from 'preact/hooks'
import { Announcer } from '../../ui/announcer'
import type { Intent } from '../../ui/composer'
import { Feed } from '../../ui/feed'
import { IconButton } from '../../ui/icons'
import { useChanges } from '../../ui/live'
import type { Actions } from '../../ui/row-props'
import { explain } from '../../ui/texts'
import { jobUser, roomOf } from '../wire'
import { Answer } from './answer'
import { useApp, useDesk, useTexts } from './context'
import { conversationOf, hasCode, isVisitor, textIn } from './desk'
import { Details } from './details'
import { Header } from './header'
import { useIsOnline, useRevision } from './loading'
import { Notes, useRecords } from './notes'
import { Reach, useReach } from './reach'
import { Transcript } from './transcript'
import { lineOf, signedName, visitorName } from './visitor'

function useTranscript(room: Room, version: string): Transcript {
  const { chat } = useDesk()
  const { route, ui } = useApp()
  const transcript = useMemo(() => new Transcript(chat, room), [room])
  useChanges(room)
  useChanges(transcript)
  const isOnline = useIsOnline()
  const isMember = room.role !== undefined
  useLayoutEffect(() => isMember ? transcript.hold().release : undefined, [isMember])
  const newest = transcript.stored.at(-1)?.seq
  const revision = useRevision(isMember || !newest ? [] : [[conversationOf(room.id), newest]])
  useEffect(() => { if (!isMember && isOnline) transcript.read() }, [isMember, isOnline, version, revision])

  const target = route.target.value
  const first = transcript.stored[0]?.seq ?? 0
  useEffect(() => {
    if (target?.room === room.id && target.seq < first && transcript.hasOlder) void ui.overlay.attempt(() => transcript.older())
  }, [target, first])
  return transcript
}

export function Conversation({ id }: { id: string }) {
  const { route, ui } = useApp()
  const desk = useDesk()
  const { chat, me } = desk
  const t = useTexts()
  const room = chat.room(roomOf(id))
  const ticket = desk.tickets.value[id]
  const record = desk.messages.value.findLast(({ type }) => type === 'rated')?.seq // a rating makes no ticket
  const transcript = useTranscript(room, [ticket?.status, ticket?.head, record].join())
  const isOnline = useIsOnline()
  const reach = useReach(id)
  const records = useRecords(id)
  const notes = records.filter(({ type }) => type === 'note')
  const isSpam = textIn(records.findLast(({ type, from }) => type === 'closed' && from.id === jobUser)?.data, 'status') === 'spam'
  const showsSide = useSignal(false) // where the frame is too narrow for both
  useLayoutEffect(() => showsSide.value ? route.closeOnBack(() => { showsSide.value = false }) : undefined, [showsSide.value])
  const intent = useSignal<Intent | null>(null)
  const sent = useSignal(0)

  const name = visitorName(id, signedName(ticket) ?? transcript.stored.findLast(({ from }) => isVisitor(from.id))?.from.name, t)
  useLayoutEffect(() => {
    transcript.presentWith(message => {
      const text = lineOf(message, t)
      const visitorIn = (users: readonly User[]) => users.filter(user => isVisitor(user.id)).map(() => ({ id, name }))
      const unreadBy = visitorIn(message.unreadBy) // the job and a bot are members too, and read nothing
      const [from = message.from] = visitorIn([message.from])
      return { ...message, ...text && { data: { text } }, from, unreadBy, unreadCount: unreadBy.length, readBy: visitorIn(message.readBy) }
    })
  }, [name, t])
  const canWrite = room.role !== undefined && desk.isMine(ticket)
  const actions = useMemo<Actions>(() => ({
    ui, chat, room, me, isGuest: !canWrite, canModerate: false,
    jump: seq => { route.goToMessage(room.id, seq) },
    reply: (message: Message) => { intent.value = { kind: 'reply', message } },
    edit: (message: Message) => { intent.value = { kind: 'edit', message } },
    pin: () => undefined,
  }), [canWrite])

  const { problem, isLoaded } = transcript
  const isGone = hasCode(problem, 'not_found')
  if (isGone || (problem && !isLoaded)) {
    return (
      <div class="nothing talk">
        <p role="alert">{isGone ? t.gone : explain(problem, t)}</p>
        <a class="button" href={route.linkTo('')}>{t.back}</a>
      </div>
    )
  }
  const seen = transcript.hasNewer ? undefined : transcript.messages.findLast(({ seq }) => seq !== undefined)?.seq
  return (
    <>
      <section class={showsSide.value ? 'talk is-covered' : 'talk'} aria-label={name}>
        <Header id={id} name={name} seen={seen} isSpam={isSpam} isTyping={room.typing.some(user => isVisitor(user.id))}>
          <span class="side-opener">
            <IconButton icon="person" label={t.details} expanded={showsSide.value} onClick={() => { showsSide.value = !showsSide.value }} />
            {notes.length > 0 && <span class="count" aria-hidden="true">{notes.length}</span>}
          </span>
        </Header>
        {isLoaded
          ? <><Feed sent={sent} view={transcript} actions={actions} target={route.target} language={t.code} line={0} /><Announcer view={transcript} me={me} /></>
          : <p class="nothing" role="status">{isOnline ? t.loadingPart : t.problem.offline}</p>}
        <Reach {...reach} />
        <Answer id={id} isSpam={isSpam} room={room} intent={intent} sent={sent} />
      </section>
      <section class={showsSide.value ? 'side is-open' : 'side'} aria-label={t.details}>
        <div class="bar">
          <h1>{t.visitorTitle}</h1>
          <IconButton class="side-closer" icon="close" label={t.closeDetails} onClick={() => { showsSide.value = false }} />
        </div>
        <Details id={id} name={name} messages={transcript.stored} address={reach.mail?.address} />
        <Notes id={id} notes={notes} />
      </section>
    </>
  )
}
