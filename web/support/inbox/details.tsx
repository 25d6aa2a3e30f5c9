// What is known of the visitor. Only what the shop has signed, and an address that was confirmed by its code, are verified.
import type { Message } from '@madang/chat'
import { cut } from '@madang/chat/display'
import { useEffect, useState } from 'preact/hooks'
import { roomOf, type CustomerAttributes, type MailState } from '../wire'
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

interface Props { id: string; name: string; messages: readonly Message[]; address: MailState['address'] }

export function Details({ id, name, messages, address }: Props) {
  const desk = useDesk()
  const t = useTexts()
  const known = useCustomer(id)
  const customer = textIn(known, 'customer')
  const written = messages.filter(({ from }) => isVisitor(from.id))
  const page = written.map(({ meta }) => textIn(meta, 'page')).findLast(Boolean)
  const link = linkTo(page ?? '', useDeskInfo()?.origins ?? [])
  const newest = written.findLast(({ type }) => type === 'contact')?.seq
  const { entries } = usePages('history', { room: roomOf(id), type: 'contact', limit: 1 }, 'before', String(newest))
  const contact = entries.findLast(({ from }) => isVisitor(from.user))
  const signedEmail = textIn(known, 'customer_email')
  const email = textIn(contact?.data, 'email') || signedEmail
  const isConfirmed = email === signedEmail || (address?.status === 'confirmed' && address.seq === contact?.seq)
  const fact = (label: string, text: string, isVerified: boolean) => text && (
    <>
      <dt>{label} <span class={isVerified ? 'tag tag-good' : 'tag tag-warn'}>{isVerified ? t.verified : t.unverified}</span></dt>
      <dd dir="auto">{cut(text, 300)}</dd>
    </>
  )
  return (
    <dl class="facts">
      <dt>{t.name} {desk.tickets.value[id]?.verified === true && <span class="tag tag-good">{t.verified}</span>}</dt>
      <dd dir="auto">{name}</dd>
      {fact(t.customer, customer, true)}
      {customer && typeof known.identified_at === 'number' && <dd class="hint">{t.anonymousUntil(new Date(known.identified_at).toLocaleString(t.locale))}</dd>}
      {fact(t.givenName, textIn(contact?.data, 'name'), false)}
      {fact(t.email, email, isConfirmed)}
      {page && <><dt>{t.page}</dt><dd>{link ? <a href={link} target="_blank" rel="noopener noreferrer">{cut(link, 300)}</a> : cut(page, 300)}</dd></>}
    </dl>
  )
}
