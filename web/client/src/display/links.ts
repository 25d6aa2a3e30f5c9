// Finds web and mail addresses in text.

import { find } from 'linkifyjs'
import type { Message } from '../types/index.js'
import { cut } from './previews.js'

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

/** LinkCard is the preview of a link. Each text may be empty. */
export interface LinkCard {
  /** Missing unless it is a safe address with http or https. */
  url: string | undefined
  host: string
  title: string
  description: string
}

/** linkCardOf reads annotations.link, whose values can have any type. It returns undefined if there is nothing to show. */
export function linkCardOf({ annotations }: Pick<Message, 'annotations'>): LinkCard | undefined {
  const link = Object(annotations?.['link']) as Record<string, unknown>
  const textOf = (key: string) => (typeof link[key] === 'string' ? link[key].trim() : '')
  const url = textOf('url')
  const host = (isSafeAddress(url) && /^https?:\/\/([^/?#]+)/i.exec(url)?.[1]) || ''
  const title = cut(textOf('title'), 200, '…')
  const description = cut(textOf('description'), 300, '…')
  if (!host && !title && !description) return undefined
  return { url: host ? url.replace(/^\w+/, scheme => scheme.toLowerCase()) : undefined, host, title, description }
}
