// One thread: its first message, the answers, and a text field of its own.
import type { Thread } from '@madang/chat'
import { useSignal } from '@preact/signals'
import { useEffect, useMemo } from 'preact/hooks'
import { Announcer } from '../../ui/announcer'
import type { Intent } from '../../ui/composer'
import { Feed, type Target } from '../../ui/feed'
import { useChanges, useValue } from '../../ui/live'
import type { Actions } from '../../ui/row-props'
import { explain } from '../../ui/texts'
import { useTexts } from '../context'
import { PanelFrame, type PanelProps } from '../panel-frame'
import { useActions } from '../room-actions'
import { Foot } from '../room-foot'
import type { Progress } from '../room-opening'
import { usePanelTexts } from './texts'

function useOpenThread(thread: Thread, around: number | undefined) {
  const state = useSignal<Progress>({ line: 0, isLoaded: false })
  useEffect(() => {
    const finish = (problem?: unknown) => { state.value = { line: thread.unread > 0 ? thread.readUntil : 0, isLoaded: true, problem } }
    thread.open(around).then(() => { finish() }, finish)
    return () => { thread.close() }
  }, [thread])
  return state.value
}

export function ThreadPanel({ chat, room, panel, seq, answer }: PanelProps & { seq: number; answer: number | undefined }) {
  const t = useTexts()
  const own = usePanelTexts()
  const thread = room.thread(seq)
  useChanges(thread)
  const isOffline = useValue(chat, c => c?.status === 'offline')
  const { line, isLoaded, problem } = useOpenThread(thread, answer)
  const sent = useSignal(0)
  const intent = useSignal<Intent | null>(null)
  const target = useSignal<Target | null>(answer === undefined ? null : { room: room.id, seq: answer })
  const roomActions = useActions(chat, room, intent, panel)
  const actions = useMemo<Actions>(() => ({
    ...roomActions,
    jump(to) {
            if (thread.messages.some(message => message.seq === to)) target.value = { room: room.id, seq: to }
      else roomActions.jump(to)
},
  }), [roomActions])

  const hasFeed = (isLoaded || isOffline) && (thread.root !== undefined || thread.messages.length > 0)
  const note = () => {
    if (problem) return explain(problem, t)
    if (isLoaded) return t.messageIsGone
    return isOffline ? t.loadsWhenOnline : t.loading
  }
  return (
    <PanelFrame title={own.thread} class="thread-panel" panel={panel} parent={{ kind: 'threads' }}>
      {hasFeed
        ? <Feed sent={sent} target={target} actions={actions} view={thread} language={t.code} line={line} />
        : <div class="nothing"><p role="status">{note()}</p></div>}
      {isLoaded && <Announcer view={thread} me={actions.me} />}
      {(hasFeed || !isLoaded) && <Foot chat={chat} room={room} thread={thread} intent={intent} sent={sent} />}
    </PanelFrame>
  )
}
