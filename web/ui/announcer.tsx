// Reads new messages to users of screen readers, at most every two seconds. The feed itself is silent.
import type { Feed, Message } from '@madang/chat'
import { cut } from '@madang/chat/display'
import { useSignal } from '@preact/signals'
import { useLayoutEffect } from 'preact/hooks'
import { nameOf, summaryOf } from './content'
import { useUi } from './context'
import type { Texts } from './texts'

const pause = 2000
const longest = 3000 // characters

interface Props {
  view: Pick<Feed, 'messages' | 'on'> & { hasNewer?: boolean }
  me: string
  writerOf?: (message: Message, t: Texts) => string // for rows that show another name than the sender's
}

// Announcer must be mounted after the view has loaded: it treats all later messages as new.
export function Announcer({ view, me, writerOf = ({ from }, t) => nameOf(from, t) }: Props) {
  const { texts } = useUi()
  const announcement = useSignal({ key: '', text: '' })
  useLayoutEffect(() => {
    const newest = () => view.messages.findLast(m => m.seq !== undefined)?.seq ?? 0
    let seen = newest()
    let inHistory = view.hasNewer // messages that are added then come from pages of history
    const pending: Message[] = []
    let growing: Message['seq'][] = []
    let timer = 0
    const announce = () => {
      const [first, ...more] = pending.splice(0)
      timer = first ? window.setTimeout(announce, pause) : 0
      if (!first) return
      const t = texts.value
      announcement.value = { key: first.key, text: more.length ? t.manyNew(more.length + 1) : t.said(writerOf(first, t), cut(summaryOf(first, t), longest)) }
    }
    const stop = view.on('change', () => {
      const isNew = (m: Message) => m.stream !== 'open' && ((m.seq ?? 0) > seen || growing.includes(m.seq))
      if (!inHistory) pending.push(...view.messages.filter(m => isNew(m) && (!m.event || m.event.type === 'announced') && m.from.id !== me))
      growing = view.messages.filter(m => m.stream === 'open').map(m => m.seq)
      seen = Math.max(seen, newest())
      inHistory = view.hasNewer
      if (!timer) announce()
    })
    return () => {
      stop()
      clearTimeout(timer)
    }
  }, [view, me])
  // Each announcement gets a new element, because screen readers ignore a text that has not changed.
  const { key, text } = announcement.value
  return <div class="hidden" aria-live="polite"><span key={key}>{text}</span></div>
}
