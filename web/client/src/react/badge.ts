import { createElement, type CSSProperties, type ReactNode } from 'react'
import { badgeOf } from '../display/previews.js'
import type { Chat } from '../index.js'
import { useChatValue } from './provider.js'

export interface UnreadBadgeProps {
  /** Counts only this room. */
  room?: string | undefined
  /** Replaces the built-in look. */
  className?: string | undefined
  style?: CSSProperties | undefined
}

const largestCount = 99

/** The number is white on a dark colour and black on a light one. Older browsers keep it white. */
const hasRelativeColors =
  typeof CSS !== 'undefined' && 'supports' in CSS && CSS.supports('color', 'lch(from red calc(62 - l) 0 0)')
const onMain = hasRelativeColors ? 'lch(from var(--madang-main, #1d6b50) calc((62 - l) * 999) 0 0)' : '#fff'

const builtInLook: CSSProperties = {
  display: 'inline-block',
  boxSizing: 'border-box',
  minWidth: 20,
  padding: '0 6px',
  borderRadius: 10,
  background: 'var(--madang-main, #1d6b50)',
  color: `var(--madang-on-main, ${onMain})`,
  fontSize: 12,
  fontWeight: 700,
  lineHeight: '20px',
  textAlign: 'center',
}

function countOf(chat: Chat, room: string | undefined): number {
  if (chat.verifying || chat.status === 'logged-out') return 0
  return room === undefined ? badgeOf(chat) : chat.room(room).badge
}

/** UnreadBadge shows the number of unread messages that notify the user, or nothing. It loads no screens. */
export function UnreadBadge({ room, className, style }: UnreadBadgeProps): ReactNode {
  const count = useChatValue(chat => countOf(chat, room), 0)
  if (count === 0) return null
  const look = className === undefined ? { ...builtInLook, ...style } : style
  return createElement('span', { className, style: look }, count > largestCount ? `${largestCount}+` : count)
}
