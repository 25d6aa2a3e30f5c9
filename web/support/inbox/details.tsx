// What is known of the visitor. Only the name that the shop has signed is verified; the visitor has typed or sent all the rest.
import { request, type Message } from '@madang/chat'
import { cut } from '@madang/chat/display'
import { useEffect, useState } from 'preact/hooks'
import { roomOf, type DeskInfo } from '../wire'
import { useApp, useDesk, useTexts } from './context'
import { isVisitor, textIn } from './desk'
import { usePages } from './loading'
import { linkTo } from './visitor'

// useOrigins returns the origins of the desk's sites. Until they have loaded, no address is a link.
function useOrigins(): string[] {
  const { ui, namespace } = useApp()
  const [origins, setOrigins] = useState<string[]>([])
  useEffect(() => {
    request<DeskInfo>(ui.place.url, `/api/v1/support/${encodeURIComponent(namespace)}`)
      .then(desk => { setOrigins(desk.origins ?? []) }, () => undefined)
  }, [])
  return origins
}

export function Details({ id, name, messages }: { id: string; name: string; messages: readonly Message[] }) {
  const desk = useDesk()
  const t = useTexts()
  const written = messages.filter(({ from }) => isVisitor(from.id))
  const page = written.map(({ meta }) => textIn(meta, 'page')).findLast(Boolean)
  const link = linkTo(page ?? '', useOrigins())
  const newest = written.findLast(({ type }) => type === 'contact')?.seq
  const { entries } = usePages('history', { room: roomOf(id), type: 'contact', limit: 1 }, 'before', String(newest))
  const contact = entries.findLast(({ from }) => isVisitor(from.user))?.data
  const typed = (label: string, text: string) => text && <><dt>{label} <span class="tag tag-warn">{t.unverified}</span></dt><dd dir="auto">{cut(text, 300)}</dd></>
  return (
    <dl class="facts">
      <dt>{t.name} {desk.tickets.value[id]?.verified === true && <span class="tag tag-good">{t.verified}</span>}</dt>
      <dd dir="auto">{name}</dd>
      {typed(t.givenName, textIn(contact, 'name'))}
      {typed(t.email, textIn(contact, 'email'))}
      {page && <><dt>{t.page}</dt><dd>{link ? <a href={link} target="_blank" rel="noopener noreferrer">{cut(link, 300)}</a> : cut(page, 300)}</dd></>}
    </dl>
  )
}
