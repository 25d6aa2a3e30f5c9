// The names and JSON forms that panel and inbox share with chat/support. Times are milliseconds of the log's clock.
import type { Login } from '@madang/chat'

export const deskRoom = 'desk'
export const jobUser = 'svc~support' // only its messages count as records
export const talkPrefix = 'talk.'
export const visitorPrefix = 'visitor.'
export const ticketPrefix = 'ticket.'

export const roomOf = (conversation: string): string => talkPrefix + conversation
export const visitorOf = (conversation: string): string => visitorPrefix + conversation
export const ticketKeyOf = (conversation: string): string => ticketPrefix + conversation

// The answer of GET /api/v1/support/{desk}.
export interface DeskInfo {
  desk: string
  name: string
  greeting: string
  color: string
  open: boolean
  opens_at?: number
  files: boolean
  mail?: boolean
  texts?: Record<string, Record<string, unknown> | undefined> // by language and key
  origins?: string[]
}

// The answer of POST /api/v1/support/{desk}/visitor.
export interface VisitorLogin extends Login {
  namespace: string
  room: string
  name?: string
}

// The state keys of the room desk: settings, canned, duty and ticket.{id}.

export type Weekday = 'mon' | 'tue' | 'wed' | 'thu' | 'fri' | 'sat' | 'sun'

export interface Hours {
  zone: string
  week: Partial<Record<Weekday, [from: string, to: string][]>>
  closed?: string[] // days such as 2027-01-01
}

export interface Settings {
  name?: string
  greeting?: string
  color?: string
  bot?: string
  email?: string
  lang?: string
  texts?: Record<string, unknown>
  hours?: Hours // without hours the desk is always open
  unused_hours?: Hours // kept by the inbox while office hours are off
}

export type Canned = { key: string; text: string }[]
export type Duty = Record<string, boolean>

export type TicketStatus = 'bot' | 'waiting' | 'open' | 'closed' | 'spam' | 'erase'

// Operators change only status and operator, with if_ver. The job sets the other fields.
export interface Ticket {
  status: TicketStatus
  operator?: string
  from: number   // seq of the first message of this round
  head: number   // seq of the newest message
  queued?: number
  claimed?: number
  answered?: number
  asked?: number // time of the visitor's oldest message without an answer
  name?: string
  verified?: boolean
  customer?: string // the id that the site has signed
}

// The messages of the room desk, by type. A conversation is the id without "talk.".

export interface Note { conversation: string; text: string }

export interface ClosedRecord {
  conversation: string
  status: 'closed' | 'spam'
  operator?: string
  bot?: string
  from: number
  head: number
  queued?: number
  claimed?: number
  answered?: number
  waited?: number   // within office hours
  response?: number // within office hours
}

export interface RatedRecord {
  conversation: string
  close: number // the seq of the room's status
  operator?: string
  score: number
}

// The attributes of a customer's conversation.
export interface CustomerAttributes {
  customer?: string
  customer_email?: string
  identified_at?: number // the conversation was anonymous until then
}

// The state key status of a conversation.
export interface Status {
  status: 'bot' | 'waiting' | 'open' | 'closed'
  place?: number // 1 is next
  delayed?: boolean // the visitor has waited for 3 minutes
  operator?: { id: string; name?: string } // A visitor gets an alias as id, and no name that reveals the login.
  seq?: number   // head of the last close
  rated?: boolean
}

// The state key mail of a conversation.
export interface MailState {
  status?: 'sent' | 'delayed' | 'limited' | 'failed' | 'unsubscribed' | 'unconfirmed'
  at?: number
  address?: { seq: number; status?: string; wrong?: boolean } // of the contact message seq; only 'confirmed' gets answers
}

// A visitor sends text, contact, rating and handover. A text can have the address of the visitor's page in meta.page.

export interface Contact { email: string; name?: string; lang?: string; code?: string }
export interface Rating { score: number; text?: string }
