// Reads the Markdown of a message into a tree. Only marks that a writer clearly means are applied; all else stays as typed.
import { Lexer, Tokenizer, type Hooks, type MarkedToken, type Token, type Tokens } from 'marked'
import { mayHaveMarks } from './content'
import { safeAddress } from './links'

export type Part =
  | string // text in which addresses and mentions are still to be found
  | { kind: 'p' | 'blockquote' | 'ul' | 'ol' | 'strong' | 'em' | 's' | 'h3' | 'table' | 'tr' | 'th' | 'td'; parts: Part[] }
  | { kind: 'li'; parts: Part[]; number: number | undefined }
  | { kind: 'code' | 'pre'; text: string }
  | { kind: 'hr' }
  | { kind: 'link'; label: Part[]; address: string; href: string }

// The lexer needs more than linear time for long texts, many marks or deep nesting. These limits bound each run of it.
export const longestSection = 16_000
const mostMarks = 400 // in one paragraph, item or cell
const mostCells = 1000
const deepest = 8
const mostScanned = 20 * longestSection // characters; each line can begin a list or table that reaches to the end

// Korean, Japanese and Chinese have no space around a bold part, which CommonMark needs if that part begins or ends with a sign.
const cjk = /[\p{scx=Hangul}\p{scx=Han}\p{scx=Hiragana}\p{scx=Katakana}！-｠]/u
const signBeforeCloser = /([^\p{L}\p{N}\p{Ps}\p{Pi}\s*~_\\])(?=[*~]{1,3}([\p{L}\p{N}]))/gu

// emStrongMask shows the lexer a letter in place of such a last sign.
// The lexer calls no other hook, and the class Hooks would bring the HTML renderer into the pages.
// eslint-disable-next-line @typescript-eslint/no-unsafe-class-instance-assignment
const hooks = {
  emStrongMask: text => text.replace(signBeforeCloser, (sign, _, letter: string) => cjk.test(sign + letter) ? 'a'.repeat(sign.length) : sign),
} as Hooks

// ChatTokenizer knows no underlined headings, HTML, references or indented code.
class ChatTokenizer extends Tokenizer {
  private scanned = 0

  override lheading(): undefined { return undefined }
  override html(): undefined { return undefined }
  override tag(): undefined { return undefined }
  override def(): undefined { return undefined }
  override reflink(): undefined { return undefined }
  override code(): undefined { return undefined }

  override emStrong(source: string, masked: string, before = ''): Tokens.Em | Tokens.Strong | undefined {
    return super.emStrong(source, masked, source.startsWith('*') && cjk.test(before) ? ' ' : before)
  }

  override del(source: string, masked: string, before = ''): Tokens.Del | undefined {
    return super.del(source, masked, cjk.test(before) ? ' ' : before)
  }

  // "***" is a word that the filter has masked.
  override hr(source: string): Tokens.Hr | undefined {
    return /^ *\*\*/.test(source) ? undefined : super.hr(source)
  }

  // Words after the opening fence would be lost as the name of a language.
  override fences(source: string): Tokens.Code | undefined {
    return /^ *`{3,} ?[\w+#.-]* *\n/.test(source) ? super.fences(source) : undefined
  }

  // "# 1" is a number.
  override heading(source: string): Tokens.Heading | undefined {
    return /^ {0,3}#+[ \t].*\p{L}/u.test(source) ? super.heading(source) : undefined
  }

  // The lexer would drop the cells that the header lacks, and add those that a row lacks.
  override table(source: string): Tokens.Table | undefined {
    const lines = this.count(this.rules.block.table.exec(source)?.[0] ?? '')
    const [head = [], ...rows] = lines.trim().split('\n').map(row => row.trim().replace(/^\||\|$/g, '').split(/(?<!\\)\|/))
    return rows.length * head.length <= mostCells && rows.every(row => row.length <= head.length) ? super.table(source) : undefined
  }

  // ">_<" is a face. A quote ends with its last marked line, since the next one is the writer's reply.
  override blockquote(source: string): Tokens.Blockquote | undefined {
    const lines = /^(?= *>+ +\S)(?: *>(?:[ >].*)?(?:\n|$))+/.exec(source)?.[0]
    return lines ? super.blockquote(lines) : undefined
  }

  // "+ 1" is a vote, and "2026. 12. 26." a Korean date. A list ends before a line that is neither an item nor indented.
  override list(source: string): Tokens.List | undefined {
    if (!/^ *(?:[-*][ \t]+(?![-*](?:\s|$))|\d{1,3}[.)][ \t]+(?!\d+\.(?:\s|$)))\S/.test(source)) return undefined
    const end = source.search(/\n(?!\s|(?:[-*]|\d+[.)])(?:\s|$))/)
    return super.list(this.count(end < 0 ? source : source.slice(0, end + 1)))
  }

  private count(lines: string): string {
    this.scanned += lines.length
    if (this.scanned > mostScanned) throw new RangeError('This text has too many lists or tables.')
    return lines
  }
}

class ChatLexer extends Lexer {
  private depth = 0

  override blockTokens<T extends Token[]>(source: string, tokens?: T, isClipped?: boolean): T {
    return this.nested(() => super.blockTokens(source, tokens, isClipped) as T)
  }

  override inlineTokens(source: string, tokens: Token[] = []): Token[] {
    if (source.split(/[*_~`[]/).length <= mostMarks + 1) return this.nested(() => super.inlineTokens(source, tokens))
    tokens.push({ type: 'text', raw: source, text: source })
    return tokens
  }

  private nested<T>(read: () => T): T {
    if (++this.depth > deepest) throw new RangeError('The marks of this text are nested too deeply.')
    const tokens = read()
    this.depth--
    return tokens
  }
}

// sectionsOf splits a long text after empty lines outside code. Only a section with one long block exceeds longestSection.
export function sectionsOf(text: string): string[] {
  const sections: string[] = []
  let start = 0
  let end = 0
  let isCode = false
  for (const { 0: found, index } of text.matchAll(/^ *```[^`\n]*$|\n\n(?=\S)|$(?![^])/gm)) {
    if (found.includes('`')) isCode = !isCode
    if (found && (isCode || found !== '\n\n')) continue
    const next = index + found.length
    if (next - start > longestSection && end > start) {
      sections.push(text.slice(start, end))
      start = end
    }
    end = next
  }
  return [...sections, text.slice(start)]
}

// parseMarkdown returns the text itself as the only part if it has no formatting, or is longer than a section.
export function parseMarkdown(text: string): Part[] {
  if (text.length > longestSection || !mayHaveMarks(text)) return [text]
  try {
    const parts = blocks(new ChatLexer({ gfm: true, tokenizer: new ChatTokenizer(), hooks }).lex(text))
    const [first] = parts
    const inside = parts.flatMap(part => isParagraph(part) ? part.parts : part)
    if (inside.every(isText) && backslashesIn(inside.join()) === backslashesIn(text)) return [text]
    if (parts.length > 1) return parts
    return isParagraph(first) ? first.parts : !isText(first) && first?.kind === 'hr' ? [text] : parts // a rule alone separates nothing
  } catch {
    return [text]
  }
}

const backslashesIn = (text: string) => text.split('\\').length
const isText = (part: Part | undefined) => typeof part === 'string'
const isParagraph = (part: Part | undefined): part is { kind: 'p'; parts: Part[] } => typeof part === 'object' && part.kind === 'p'

function blocks(tokens: Token[]): Part[] {
  return (tokens as MarkedToken[]).flatMap((token): Part[] => {
    switch (token.type) {
      case 'space':
      case 'checkbox': return []
      case 'hr': return [{ kind: 'hr' }]
      case 'code': return [{ kind: 'pre', text: token.text.replace(/(?<=[^\n`])```$/, '') }] // people close a fence on the last line of code
      case 'blockquote': return [{ kind: 'blockquote', parts: blocks(token.tokens) }]
      case 'list': return [{ kind: token.ordered ? 'ol' : 'ul', parts: token.items.map(listItem) }]
      case 'heading': return [{ kind: 'h3', parts: spans(token.tokens) }]
      case 'table': return [{ kind: 'table', parts: [token.header, ...token.rows].map(tableRow) }]
      case 'paragraph':
      case 'text': return [{ kind: 'p', parts: spans(token.tokens ?? []) }]
      default: return [token.raw]
    }
  })
}

function tableRow(cells: Tokens.TableCell[]): Part {
  return { kind: 'tr', parts: cells.map(cell => ({ kind: cell.header ? 'th' : 'td', parts: spans(cell.tokens) })) }
}

function listItem({ raw, tokens, task, checked, loose }: Tokens.ListItem): Part {
  const digits = /^ *(\d+)/.exec(raw)?.[1]
  const parts = blocks(tokens)
  if (task && isParagraph(parts[0]) && !loose) parts[0].parts.unshift(checked ? '[x] ' : '[ ] ')
  return { kind: 'li', parts, number: digits === undefined ? undefined : Number(digits) }
}

// spans joins neighbouring texts, so that an address is found whole.
function spans(tokens: Token[]): Part[] {
  const parts: Part[] = []
  let before = '\n'
  for (const token of tokens) {
    for (const part of span(token as MarkedToken, before)) {
      const last = parts.at(-1)
      if (isText(part) && isText(last)) parts[parts.length - 1] = last + part
      else parts.push(part)
    }
    before = (before + token.raw).slice(-100)
  }
  return parts
}

// A backslash stays in a Windows path and in the shrug ¯\_(ツ)_/¯. It also stays before signs that format nothing there, as in \(x\).
const pathOrFace = /(?:\b[A-Za-z]:|\\|¯)\\\S*$/
const escapedMark = /\\[*_~`|#>]$|\n(?:\\-|\d+\\[.)])$/

// span gets the last characters before the token.
function span(token: MarkedToken, before: string): Part[] {
  switch (token.type) {
    case 'codespan': return [{ kind: 'code', text: /^```.*\n/.test(token.raw) ? token.raw.replace(/^`+|`+$/g, '') : token.text }]
    case 'link': return [link(token)]
    case 'em': return emphasis('em', token, before)
    case 'strong': return emphasis('strong', token, before)
    case 'del': return emphasis('s', token, before)
    case 'escape': return [escapedMark.test(before + token.raw) && !pathOrFace.test(before + token.raw) ? token.text : token.raw]
    default: return [token.raw]
  }
}

// link handles [label](address). Other addresses return to the text, where findLinks decides on their ends.
function link({ raw, href: address, text, title, tokens }: Tokens.Link): Part {
  const href = raw.startsWith('[') && !title ? safeAddress(address) : undefined
  return href ? { kind: 'link', label: text === address ? [] : spans(tokens), address, href } : raw
}

// emphasis leaves the marks of 2*3*4, __init__, 1~2~3 and faces such as ^_^ in the text.
function emphasis(kind: 'em' | 'strong' | 's', token: Tokens.Em | Tokens.Strong | Tokens.Del, before: string): Part[] {
  const mark = token.raw.slice(0, kind === 'strong' || token.raw.startsWith('~~') ? 2 : 1)
  const parts = spans(token.tokens)
  const canOpen = mark === '_' ? /[\s(["']$/.test(before) : !/[A-Za-z0-9)\]/\\]$/.test(before)
  const hasWords = /[\p{L}\p{N}\p{Extended_Pictographic}]/u.test(token.text)
  if (!canOpen && token.text.startsWith('*')) return [token.raw] // a***b*** must not lose half of its marks
  return canOpen && hasWords && mark !== '~' && mark !== '__' ? [{ kind, parts }] : [mark, ...parts, mark]
}
