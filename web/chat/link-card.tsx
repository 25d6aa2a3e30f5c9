// The preview of a link that the backend has attached to a message. It has only text, so it loads nothing from that address.
import type { Message } from '@madang/chat'
import { linkCardOf } from '@madang/chat/display'
import { parseAddress } from '../ui/parse-address'

export function LinkCard({ message }: { message: Message }) {
  const card = linkCardOf(message)
  if (!card) return null
  const address = parseAddress(card.url ?? '') // Its host is in ASCII, which exposes letters that only look Latin.
  const lines = [
    card.title && <b dir="auto">{card.title}</b>,
    card.description && <span dir="auto">{card.description}</span>,
    address && <small dir="ltr">{address.host}</small>,
  ]
  if (!address) return lines.some(Boolean) ? <div class="link-card">{lines}</div> : null
  return (
    <a class="link-card" href={address.href} title={address.href} target="_blank" rel="noopener noreferrer">
      {lines}
    </a>
  )
}
