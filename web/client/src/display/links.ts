// Finds web and mail addresses in text.

import { find } from 'linkifyjs'

export interface TextLink {
  start: number
  end: number
  href: string
}

// A Korean particle follows an address without a space. Korean words after a slash belong to the address.
const particle =
  /(?<=[A-Za-z0-9)])(?:에서|으로|이랑|부터|까지|처럼|입니다|이에요|예요|[은는이가을를에로와과도만의랑요]){1,2}(?![\p{L}\p{N}/_-])/gu

// Invisible characters, a backslash or a user name before the host would make a link look like another address.
// This is a pattern because the class URL of React Native is no full parser.
const misleading = /[\p{Cf}\s\\]|^\w+:\/\/(?:[^/?#]*@|[/?#]|$)/u

/** isSafeAddress reports whether a text may become the target of a link. */
export function isSafeAddress(text: string): boolean {
  return /^(https?:\/\/|mailto:)/i.test(text) && !misleading.test(text)
}

/** findLinks leaves out bare domains, because file names such as main.py look the same. */
export function findLinks(text: string): TextLink[] {
  if (!/[.:]/.test(text)) return []
  const withoutParticles = text.replace(particle, found => ' '.repeat(found.length))
  return find(withoutParticles, { defaultProtocol: 'https' })
    .filter(
      ({ type, value, href }) => (type === 'email' || /^(https?:|mailto:|www\.)/i.test(value)) && isSafeAddress(href),
    )
    .filter(({ type, start }) => type !== 'email' || text[start - 1] !== '@') // a mention of a user with such an id
    .map(({ start, end, href }) => ({ start, end, href: href.replace(/^\w+/, scheme => scheme.toLowerCase()) }))
}
