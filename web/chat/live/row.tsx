// One message of a live chat: badges, a coloured name and plain text.
import type { Message } from '@madang/chat'
import { cut } from '@madang/chat/display'
import { Component, createRef, type ComponentChildren } from 'preact'
import { colourOf } from '../../ui/avatar'
import { nameOf, summaryOf } from '../../ui/content'
import { Icon } from '../../ui/icons'
import { safeAddress } from '../../ui/links'
import type { Texts } from '../../ui/texts'
import type { LiveTexts } from './texts'

const longestText = 500 // The menu of a message has the rest.
const icons = { owner: 'megaphone', operator: 'shield', admin: 'shield', service: 'check' } as const

interface Props {
  message: Message
  t: Texts
  own: LiveTexts
}

const staffRole = ({ role }: Message) => (role && Object.hasOwn(icons, role) ? (role as keyof typeof icons) : undefined)

// Row keeps its height through an edit or a deletion while the feed is held, so that the rows above it stay in place.
export class Row extends Component<Props & { isHeld: boolean }> {
  private readonly element = createRef<HTMLElement>()

  override shouldComponentUpdate({ message, isHeld, t }: Props & { isHeld: boolean }): boolean {
    const row = this.element.current
    const hasChanged = message !== this.props.message
    if (row && isHeld && hasChanged) row.style.height = `${row.getBoundingClientRect().height}px`
    if (row && !isHeld && this.props.isHeld) row.style.height = ''
    return hasChanged || t !== this.props.t
  }

  override render(): ComponentChildren {
    const { message, t, own } = this.props
    return (
      <article ref={this.element} class={message.deleted ? 'said is-deleted' : 'said'} data-seq={message.seq}>
        <Line message={message} t={t} own={own} />
      </article>
    )
  }
}

// Line has the writer and the text. A badge and a staff name have a background, which no name or text can draw.
export function Line({ message, t, own, isPlain }: Props & { isPlain?: boolean }) {
  const role = staffRole(message)
  const { level } = message
  const kind = role ? `name name-${role}` : `name tone-${colourOf(message.from.id)}`
  const name = nameOf(message.from, t)
  const text = cut(summaryOf(message, t), longestText, '…')
  return (
    <>
      {role && (
        <span class={`badge name-${role}`} role="img" aria-label={own.badge[role]} title={own.badge[role]}>
          <Icon name={icons[role]} />
        </span>
      )}
      {!!level && (
        <span
          class="badge badge-level"
          role="img"
          aria-label={own.level(String(level))}
          title={own.level(String(level))}
        >
          {level}
        </span>
      )}
      {isPlain ? (
        <b class={kind} dir="auto">
          {name}
        </b>
      ) : (
        <button type="button" class={kind} dir="auto" tabIndex={-1}>
          {name}
        </button>
      )}
      <bdi class="text">{role ? withLinks(text) : text}</bdi>
    </>
  )
}

// The pattern leaves out the marks that end a sentence. The library that finds all kinds of links would add 10 kB.
const address = /(https?:\/\/\S*[^\s.,:;!?)])/

// withLinks is for the staff alone, since links are most of the spam in a public chat.
function withLinks(text: string): ComponentChildren[] {
  return text.split(address).map((part, i) => {
    const href = i % 2 === 1 && safeAddress(part)
    if (!href) return part
    return (
      <a href={href} title={href} dir="ltr" target="_blank" rel="noopener noreferrer">
        {part}
      </a>
    )
  })
}
