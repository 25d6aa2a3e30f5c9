// Reads the Markdown of a message into a tree. Only marks that a writer clearly means are applied; all else stays as typed.
import { Lexer, Tokenizer, type MarkedToken, type Token, type Tokens } from 'marked'
import { safeAddress } from './links'

export type Part =
  | string // text in which addresses and mentions are still to be found
  | { kind: 'p' | 'blockquote' | 'ul' | 'ol' | 'strong' | 'em' | 's' | 'h3' | 'table' | 'tr' | 'th' | 'td'; parts: Part[] }
  | { kind: 'li'; parts: Part[]; number: number | undefined }
  | { kind: 'code' | 'pre'; text: string }
  | { kind: 'link'; label: Part[]; address: string; href: string }

// The lexer needs more than linear time for many marks or deep nesting. A text beyond these limits stays plain.
const mostMarks = 400
const mostCells = 1000
const deepest = 8

// ChatTokenizer knows no underlined headings, rules, HTML, references or indented code.
class ChatTokenizer extends Tokenizer {
  override lheading(): undefined { return undefined }
  override hr(): undefined { return undefined }
  override html(): undefined { return undefined }
  override tag(): undefined { return undefined }
  override def(): undefined { return undefined }
  override reflink(): undefined { return undefined }
  override code(): undefined { return undefined }

  // Words after the opening fence would be lost as the name of a language.
  override fences(source: string): Tokens.Code | undefined {
    return /^ *`{3,}[\w+#.-]* *\n/.test(source) ? super.fences(source) : undefined
  }

  // "# 1" is a number.
  override heading(source: string): Tokens.Heading | undefined {
    return /^#+ .*\p{L}/u.test(source) ? super.heading(source) : undefined
  }

  // The lexer would drop the cells that the header lacks, and add those that a row lacks.
  override table(source: string): Tokens.Table | undefined {
    const [head = [], ...rows] = this.rules.block.table.exec(source)?.[0].trim().split('\n').map(row => row.trim().slice(1, -1).split('|')) ?? []
    return rows.length * head.length <= mostCells && rows.every(row => row.length <= head.length) ? super.table(source) : undefined
  }

  // ">_<" is a face.
  override blockquote(source: string): Tokens.Blockquote | undefined {
    return /^ *>+ +\S/.test(source) ? super.blockquote(source) : undefined
  }

  // "+ 1" is a vote, "- - -" a line, and "2026. 12. 26." a Korean date.
  override list(source: string): Tokens.List | undefined {
    return /^ *(?:[-*] +(?![-*](?:\s|$))|\d{1,3}[.)] +(?!\d+\.(?:\s|$)))\S/.test(source) ? super.list(source) : undefined
  }
}

class ChatLexer extends Lexer {
  private depth = 0

  override blockTokens<T extends Token[]>(source: string, tokens?: T, isClipped?: boolean): T {
    return this.nested(() => super.blockTokens(source, tokens, isClipped) as T)
  }

  override inlineTokens(source: string, tokens?: Token[]): Token[] { return this.nested(() => super.inlineTokens(source, tokens)) }

  private nested<T>(read: () => T): T {
    if (++this.depth > deepest) throw new RangeError('The marks of this text are nested too deeply.')
    const tokens = read()
    this.depth--
    return tokens
  }
}

// parseMarkdown returns the text itself as the only part if it has no formatting.
export function parseMarkdown(text: string): Part[] {
  const marks = text.match(/[*_~`[>]|^ *(?:-|#+|\d+[.)]) |-:? ?\|/gm)?.length ?? 0
  if (marks === 0 || marks > mostMarks) return [text]
  try {
    const parts = blocks(new ChatLexer({ gfm: true, tokenizer: new ChatTokenizer() }).lex(text))
    const [first] = parts
    if (parts.every(part => isParagraph(part) && part.parts.every(isText))) return [text]
    return parts.length === 1 && isParagraph(first) ? first.parts : parts
  } catch {
    return [text]
  }
}

const isText = (part: Part | undefined) => typeof part === 'string'
const isParagraph = (part: Part | undefined): part is { kind: 'p'; parts: Part[] } => typeof part === 'object' && part.kind === 'p'

function blocks(tokens: Token[]): Part[] {
  return (tokens as MarkedToken[]).flatMap((token): Part[] => {
    switch (token.type) {
      case 'space': return []
      case 'code': return [{ kind: 'pre', text: token.text.replace(/```$/, '') }] // people close a fence on the last line of code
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

function listItem({ raw, tokens }: Tokens.ListItem): Part {
  const digits = /^ *(\d+)/.exec(raw)?.[1]
  return { kind: 'li', parts: blocks(tokens), number: digits === undefined ? undefined : Number(digits) }
}

// spans joins neighbouring texts, so that an address is found whole.
function spans(tokens: Token[]): Part[] {
  const parts: Part[] = []
  for (const part of tokens.flatMap((token, i) => span(token as MarkedToken, tokens[i - 1]?.raw.at(-1) ?? ' '))) {
    const last = parts.at(-1)
    if (isText(part) && isText(last)) parts[parts.length - 1] = last + part
    else parts.push(part)
  }
  return parts
}

function span(token: MarkedToken, before: string): Part[] {
  switch (token.type) {
    case 'codespan': return [{ kind: 'code', text: /^```.*\n/.test(token.raw) ? token.raw.replace(/^`+|`+$/g, '') : token.text }]
    case 'link': return [link(token)]
    case 'em': return emphasis('em', token, before)
    case 'strong': return emphasis('strong', token, before)
    case 'del': return emphasis('s', token, before)
    default: return [token.raw] // also a backslash, which paths and faces need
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
  const canOpen = mark === '_' ? /[\s(["']/.test(before) : !/[A-Za-z0-9)\]/\\]/.test(before)
  const hasWords = /[\p{L}\p{N}\p{Extended_Pictographic}]/u.test(token.text)
  return canOpen && hasWords && mark !== '~' && mark !== '__' ? [{ kind, parts }] : [mark, ...parts, mark]
}
