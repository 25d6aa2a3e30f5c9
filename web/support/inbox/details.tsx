// What is known of the visitor. Only the name and the id that the shop has signed are verified; the visitor has typed or sent all the rest.
import type { Message } from '@madang/chat'
import { cut } from '@madang/chat/display'
import { useEffect, useState } from 'preact/hooks'
import { roomOf, type CustomerAttributes } from '../wire'
import { useDesk, useTexts } from './context'
import { isVisitor, textIn } from './desk'
import { useDeskInfo } from './desk-info'
import { useIsOnline, usePages } from './loading'
import { linkTo } from './visitor'

// useCustomer reads the customer from the room, since a closed conversation has no ticket. A ticket only reports a change.
function useCustomer(id: string): CustomerAttributes {
  const { chat, tickets } = useDesk()
  const isOnline = useIsOnline()
  const [found, setFound] = useState<CustomerAttributes>({})
  useEffect(() => {
    if (!isOnline) return
    chat.call<{ attributes?: CustomerAttributes }>('room.get', { room: roomOf(id) })
      .then(room => { setFound(room.attributes ?? {}) }, () => undefined) // the transcript shows what is wrong
  }, [tickets.value[id]?.customer, isOnline])
  return found
}

export function Details({ id, name, messages }: { id: string; name: string; messages: readonly Message[] }) {
  const desk = useDesk()
  const t = useTexts()
  const known = useCustomer(id)
  const customer = textIn(known, 'customer')
  const written = messages.filter(({ from }) => isVisitor(from.id))
  const page = written.map(({ meta }) => textIn(meta, 'page')).findLast(Boolean)
  const link = linkTo(page ?? '', useDeskInfo()?.origins ?? [])
  const newest = written.findLast(({ type }) => type === 'contact')?.seq
  const { entries } = usePages('history', { room: roomOf(id), type: 'contact', limit: 1 }, 'before', String(newest))
  const contact = entries.findLast(({ from }) => isVisitor(from.user))?.data
  const typed = (label: string, text: string) => text && <><dt>{label} <span class="tag tag-warn">{t.unverified}</span></dt><dd dir="auto">{cut(text, 300)}</dd></>
  return (
    <dl class="facts">
      <dt>{t.name} {desk.tickets.value[id]?.verified === true && <span class="tag tag-good">{t.verified}</span>}</dt>
      <dd dir="auto">{name}</dd>
      {customer && <><dt>{t.customer} <span class="tag tag-good">{t.verified}</span></dt><dd dir="auto">{customer}</dd></>}
      {customer && typeof known.identified_at === 'number' && <dd class="hint">{t.anonymousUntil(new Date(known.identified_at).toLocaleString(t.locale))}</dd>}
      {typed(t.givenName, textIn(contact, 'name'))}
      {typed(t.email, textIn(contact, 'email'))}
      {page && <><dt>{t.page}</dt><dd>{link ? <a href={link} target="_blank" rel="noopener noreferrer">{cut(link, 300)}</a> : cut(page, 300)}</dd></>}
    </dl>
  )
}
