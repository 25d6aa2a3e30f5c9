// Finds web and mail addresses in text.
import { find } from 'linkifyjs'

export interface Link { start: number; end: number; href: string }

// A Korean particle follows an address without a space. Korean words after a slash belong to the address.
const particle = /(?<=[A-Za-z0-9)])(?:에서|으로|이랑|부터|까지|처럼|입니다|이에요|예요|[은는이가을를에로와과도만의랑요]){1,2}(?![\p{L}\p{N}/_-])/gu

// safeAddress returns the target of a link, or undefined if the text must not become one.
// Invisible characters, a backslash or a user name before the host would make it look like another address.
export function safeAddress(text: string): string | undefined {
  if (!/^(https?:\/\/|mailto:)/i.test(text) || /[\p{Cf}\s\\]/u.test(text) || !URL.canParse(text)) return undefined
  const url = new URL(text)
  return url.username || url.password ? undefined : url.href
}

// findLinks leaves out bare domains, because file names such as main.py look the same.
export function findLinks(text: string): Link[] {
  if (!/[.:]/.test(text)) return []
  const withoutParticles = text.replace(particle, found => ' '.repeat(found.length))
  return find(withoutParticles, { defaultProtocol: 'https' }).flatMap(({ type, value, href, start, end }) => {
    const isMeant = type === 'email' || /^(https?:|mailto:|www\.)/i.test(value)
    const address = isMeant ? safeAddress(href) : undefined
    return address ? [{ start, end, href: address }] : []
  })
}
