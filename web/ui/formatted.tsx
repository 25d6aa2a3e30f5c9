// The text of a message with its formatting, links and mentions. It builds elements and never sets HTML.
import type { Room, User } from '@madang/chat'
import { cut, findLinks, findMentions, firstLines } from '@madang/chat/display'
import { h, type ComponentChildren } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import { languageOf } from './content'
import { useTexts, useUi } from './context'
import { copy } from './copy'
import { IconButton } from './icons'
import { safeAddress } from './links'
import { longestSection, parseMarkdown, sectionsOf, type Part } from './markdown'
import { useMentioned } from './mentioned'
import { withPhoneNumbers } from './phone-numbers'

const shownAtFirst = 3000 // a message can have 256 KiB
const linesOfStream = 200

export interface FormattedProps {
  text: string
  room?: Room
  mentions?: readonly string[] // the ids that the message names; they need the room
  isGrowing?: boolean
}

export function Formatted({ text, room, mentions, isGrowing = false }: FormattedProps) {
  const t = useTexts()
  const [isExpanded, setExpanded] = useState(false)
  const [isStream] = useState(isGrowing) // the end of a stream must not fold it
  const folded = isStream ? firstLines(startOf(text, longestSection), linesOfStream) : firstLines(startOf(text, shownAtFirst))
  const shown = isExpanded ? text : folded
  const users = useMentioned(room, text.includes('@') ? mentions : undefined)
  return (
    <>
      <div class="text" dir="auto" lang={languageOf(shown)}>
        {shown.length > longestSection
          ? sectionsOf(shown).map(section => <div class="piece"><Section text={section} users={users} /></div>)
          : <Section text={shown} users={users} />}
      </div>
      {shown.length < text.length && <button type="button" class="link show-all" onClick={() => { setExpanded(true) }}>{t.showAll}</button>}
    </>
  )
}

// Section reads its text once, so a growing message costs only its last section.
function Section({ text, users }: { text: string; users: readonly User[] }) {
  return useMemo(() => <>{text.length > longestSection ? pieces(text) : draw(parseMarkdown(text), plain => withLinks(plain, users))}</>, [text, users])
}

// startOf cuts a text at the end of a line if one is near, so that no half of a mark shows.
function startOf(text: string, length: number): string {
  const most = cut(text, length)
  const lineEnd = most.lastIndexOf('\n') + 1
  return most !== text && lineEnd > length / 2 ? most.slice(0, lineEnd) : most
}

// pieces splits a long text into blocks, which the browser lays out only when they come onto the screen.
function pieces(text: string): ComponentChildren[] {
  const blocks: ComponentChildren[] = []
  for (let rest = text; rest;) {
    const piece = startOf(rest, shownAtFirst)
    blocks.push(<div class="piece">{piece}</div>)
    rest = rest.slice(piece.length)
  }
  return blocks
}

function draw(parts: Part[], drawText: (text: string) => ComponentChildren): ComponentChildren[] {
  return parts.map(part => {
    if (typeof part === 'string') return drawText(part)
    switch (part.kind) {
      case 'hr': return <hr />
      case 'code': return <code>{part.text}</code>
      case 'pre': return <CodeBlock text={part.text} />
      case 'li': return <li value={part.number}>{draw(part.parts, drawText)}</li>
      case 'link': { // the label is no link, so the reader always clicks on the address itself
        const address = anchor(part.address, part.href)
        return part.label.length ? <>{draw(part.label, label => label)} ({address})</> : address
      }
      default: return h(part.kind, null, draw(part.parts, drawText))
    }
  })
}

function CodeBlock({ text }: { text: string }) {
  const ui = useUi()
  const t = useTexts()
  return <pre dir="ltr"><IconButton icon="copy" label={t.copyCode} onClick={() => { void copy(ui, text, t.textCopied) }} /><code>{text}</code></pre>
}

// The title has the host in ASCII, which exposes letters that only look Latin.
const anchor = (text: string, href: string) => <a href={href} title={href} dir="ltr" target="_blank" rel="noopener noreferrer">{text}</a>

function withLinks(text: string, users: readonly User[]): ComponentChildren[] {
  const parts: ComponentChildren[] = []
  let done = 0
  for (const { start, end, href } of findLinks(text)) {
    const address = safeAddress(href)
    if (!address) continue
    parts.push(withMentions(text.slice(done, start), users), anchor(text.slice(start, end), address))
    done = end
  }
  return [...parts, withMentions(text.slice(done), users)]
}

function withMentions(text: string, users: readonly User[]): ComponentChildren[] {
  const parts: ComponentChildren[] = []
  let done = 0
  for (const [start, end] of findMentions(text, users)) {
    parts.push(withPhoneNumbers(text.slice(done, start)), <b class="mention">{text.slice(start, end)}</b>)
    done = end
  }
  return [...parts, withPhoneNumbers(text.slice(done))]
}
