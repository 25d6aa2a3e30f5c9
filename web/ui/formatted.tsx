// The text of a message with its formatting, links and mentions. It builds elements and never sets HTML.
import { cut, findLinks } from '@madang/chat/display'
import { h, type ComponentChildren } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import { languageOf } from './content'
import { useTexts } from './context'
import { safeAddress } from './links'
import { parseMarkdown, type Part } from './markdown'

// These lengths bound the work for one message, which can have 256 KiB.
const shownAtFirst = 3000
const longestFormatted = 16_000

export function Formatted({ text, hasMentions, isGrowing = false }: { text: string; hasMentions: boolean; isGrowing?: boolean }) {
  const t = useTexts()
  const [isExpanded, setExpanded] = useState(false)
  const [most] = useState(isGrowing ? longestFormatted : shownAtFirst) // the end of a stream must not fold it
  const shown = isExpanded ? text : cut(text, most)
  const content = useMemo(() => {
    if (shown.length > longestFormatted) return pieces(shown)
    return draw(parseMarkdown(shown), plain => withLinks(plain, hasMentions))
  }, [shown, hasMentions])
  return (
    <>
      <div class="text" dir="auto" lang={languageOf(shown)}>{content}</div>
      {shown.length < text.length && <button type="button" class="link show-all" onClick={() => { setExpanded(true) }}>{t.showAll}</button>}
    </>
  )
}

// pieces splits a long text into blocks, which the browser lays out only when they come onto the screen.
function pieces(text: string): ComponentChildren[] {
  const blocks: ComponentChildren[] = []
  for (let rest = text; rest;) {
    const most = cut(rest, shownAtFirst)
    const lineEnd = most.lastIndexOf('\n') + 1
    const piece = most !== rest && lineEnd > shownAtFirst / 2 ? most.slice(0, lineEnd) : most
    blocks.push(<div class="piece">{piece}</div>)
    rest = rest.slice(piece.length)
  }
  return blocks
}

function draw(parts: Part[], drawText: (text: string) => ComponentChildren): ComponentChildren[] {
  return parts.map(part => {
    if (typeof part === 'string') return drawText(part)
    switch (part.kind) {
      case 'code': return <code>{part.text}</code>
      case 'pre': return <pre dir="ltr"><code>{part.text}</code></pre>
      case 'li': return <li value={part.number}>{draw(part.parts, drawText)}</li>
      case 'link': { // the label is no link, so the reader always clicks on the address itself
        const address = anchor(part.address, part.href)
        return part.label.length ? <>{draw(part.label, label => label)} ({address})</> : address
      }
      default: return h(part.kind, null, draw(part.parts, drawText))
    }
  })
}

// The title has the host in ASCII, which exposes letters that only look Latin.
const anchor = (text: string, href: string) => <a href={href} title={href} dir="ltr" target="_blank" rel="noopener noreferrer">{text}</a>

function withLinks(text: string, hasMentions: boolean): ComponentChildren[] {
  const between = (plain: string) => hasMentions ? withMentions(plain) : plain
  const parts: ComponentChildren[] = []
  let done = 0
  for (const { start, end, href } of findLinks(text)) {
    const address = safeAddress(href)
    if (!address) continue
    parts.push(between(text.slice(done, start)), anchor(text.slice(start, end), address))
    done = end
  }
  return [...parts, between(text.slice(done))]
}

const mention = /(?<![\p{L}\p{N}_.+/-])(@[^ \n\t@]*[^ \n\t@.,:;!?])/u

function withMentions(text: string): ComponentChildren[] {
  return text.split(mention).map((part, i) => i % 2 ? <b class="mention">{part}</b> : part)
}
