// What the inbox shows of a visitor. A visitor can send any JSON, so every field is checked and stays text.
import type { Message } from '@madang/chat'
import { cut } from '@madang/chat/display'
import { parseAddress } from '../../ui/parse-address'
import type { Ticket } from '../wire'
import { fieldsOf, isVisitor, textIn } from './desk'
import type { Texts } from './texts'

// signedName leaves out a name that the visitor has typed, which must not pass for that of a customer.
export const signedName = (ticket: Ticket | undefined): string | undefined => ticket?.verified ? ticket.name : undefined

// visitorName returns the name that the shop has signed, or one that is made from the id.
export function visitorName(id: string, signed: unknown, t: Texts): string {
  return typeof signed === 'string' && signed && !isVisitor(signed) ? cut(signed, 100) : t.visitor(codeOf(id))
}

export const codeOf = (id: string): string => id.slice(0, 4).toUpperCase()

// codeIn returns the code in a search for "AB2C" or "Visitor AB2C".
export function codeIn(query: string, t: Texts): string | undefined {
  const code = query.slice(-4).toUpperCase()
  return /^\w{4}$/.test(code) && [code, t.visitor(code).toUpperCase()].includes(query.toUpperCase()) ? code : undefined
}

// lineOf returns a text for the types of messages that only visitors and bots send.
export function lineOf({ type, data }: Pick<Message, 'type' | 'data'>, t: Texts): string | undefined {
  if (type === 'contact') return textIn(data, 'code') ? t.enteredCode : t.leftContact
  if (type === 'handover') return t.askedForPerson
  if (type !== 'rating') return undefined
  const { score } = fieldsOf(data)
  return [t.rated(typeof score === 'number' ? score : 0), textIn(data, 'text')].filter(Boolean).join(': ')
}

// linkTo returns the address of a page if it is on one of the desk's origins. An origin may end in ":*" or begin its host with "*.".
export function linkTo(page: string, origins: readonly string[]): string | undefined {
  const address = /^https?:\/\//.test(page) && parseAddress(page)
  if (!address) return undefined
  const { protocol, hostname, port, username, password, href } = address
  const matches = (origin: string) => {
    const [, scheme, host = '', wanted = ''] = /^(https?:)\/\/(.+?)(?::(\d+|\*))?$/.exec(origin.toLowerCase()) ?? []
    const usual = protocol === 'https:' ? '443' : '80'
    const hasHost = host.startsWith('*.') ? hostname.endsWith(host.slice(1)) : hostname === host
    return scheme === protocol && hasHost && (wanted === '*' || (wanted || usual) === (port || usual))
  }
  return !username && !password && origins.some(matches) ? href : undefined
}
