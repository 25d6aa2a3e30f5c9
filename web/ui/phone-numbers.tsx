import { splitAtPhoneNumbers } from '@madang/chat/display'
import type { ComponentChildren } from 'preact'

// withPhoneNumbers keeps the groups of a number from left to right. It uses elements, so a copy has no invisible marks.
export const withPhoneNumbers = (text: string): ComponentChildren[] =>
  splitAtPhoneNumbers(text).map((piece, i) => (i % 2 ? <bdo dir="ltr">{piece}</bdo> : piece))
