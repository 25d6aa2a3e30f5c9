// The part of a found message that has the words of the search.
import type { Message } from '@madang/chat'
import { cut } from '@madang/chat/display'
import type { ComponentChildren } from 'preact'
import { useMemo } from 'preact/hooks'
import { inReadingOrder, languageOf, summaryOf } from '../ui/content'
import { useTexts } from './context'
import { Marked } from './marked'
import { plainLine } from './preview'

const searchedLength = 4000 // code units; the broker searches 2,000 code points

// Excerpt begins with its children. It names the files, since the broker searches their names too.
export function Excerpt({
  message,
  words,
  children,
}: {
  message: Message
  words: string
  children?: ComponentChildren
}) {
  const t = useTexts()
  const line = useMemo(() => {
    const text = plainLine(cut(summaryOf(message, t), searchedLength))
    return [text, ...message.files.map(({ name }) => name)].filter(Boolean).join(' · ')
  }, [message, t])
  return (
    <span class="excerpt" lang={languageOf(line)}>
      {children}
      <Marked text={inReadingOrder(line, t)} words={words} />
    </span>
  )
}
