// One message of a live chat: badges, a coloured name and plain text.
import type { Message, User } from '@madang/chat'
import { cut, isForwarded, isService, textOfData, wholeRoom } from '@madang/chat/display'
import { Component, createRef, type ComponentChildren } from 'preact'
import { colourOf } from '../../ui/avatar'
import { nameOf, summaryOf } from '../../ui/content'
import { useUi } from '../../ui/context'
import { rendererFor, type Extensions } from '../../ui/extensions'
import { Icon } from '../../ui/icons'
import { safeAddress } from '../../ui/links'
import { isGuestId } from '../../ui/names'
import { Rendered } from '../../ui/rendered'
import type { Texts } from '../../ui/texts'
import { withEmotes } from './emotes'
import type { LiveTexts } from './texts'

const longestText = 500 // The menu of a message has the rest.
const icons = { owner: 'megaphone', operator: 'shield', admin: 'shield', service: 'check' } as const

interface Props {
  message: Message
  t: Texts
  own: LiveTexts
  isPlain?: boolean | undefined // The name is no button.
  isWhole?: boolean // The text is not cut.
}

// staffRole follows from the writer's id and role, which the node has checked.
function staffRole({ from, role, deleted }: Message, host: string | undefined): keyof typeof icons | undefined {
  if (deleted) return undefined
  if (from.id === host) return 'owner'
  if (isService(from)) return 'service'
  return role && Object.hasOwn(icons, role) ? (role as keyof typeof icons) : undefined
}

// isBackendEvent is true for a backend's message of a custom type, such as a gift.
const isBackendEvent = ({ from, type }: Message): boolean => isService(from) && !['text', 'system'].includes(type)

// writerOf hides the name of the API key that has sent a gift, because it means nothing to viewers.
export function writerOf(message: Message, t: Texts, own: LiveTexts): string {
  return isBackendEvent(message) ? own.badge.service : nameOf(message.from, t)
}

// rendererOf also trusts the staff and the host, because the site has chosen the room.
function rendererOf(message: Message, extensions: Extensions) {
  return message.event ? undefined : rendererFor(extensions, message, !!staffRole(message, extensions.host))
}

// hasRow hides a viewer's message that has nothing to show, such as a vote. no_repeats could not stop a flood of them.
export function hasRow(message: Message, extensions: Extensions): boolean {
  const hasContent = (!message.encoding && !!textOfData(message.data)) || message.files.length > 0
  return hasContent || !!staffRole(message, extensions.host) || !!rendererOf(message, extensions)
}

// mentions also finds a name that was typed by hand.
function mentions(message: Message, me: User, t: Texts): boolean {
  if (message.deleted || message.from.id === me.id || isGuestId(me.id)) return false
  const [, ...rests] = summaryOf(message, t).toLowerCase().split(`@${me.name.toLowerCase()}`)
  return (
    message.mentions.some(id => id === me.id || id === wholeRoom.id) ||
    (me.name !== '' && rests.some(rest => !/^\w/.test(rest)))
  )
}

interface RowProps extends Props {
  isHeld: boolean
  me?: User
}

// Row keeps its height through an edit or a deletion while the feed is held, so that the rows above it stay in place.
export class Row extends Component<RowProps> {
  private readonly element = createRef<HTMLElement>()

  override shouldComponentUpdate({ message, isHeld, t, me }: RowProps): boolean {
    const row = this.element.current
    const hasChanged = message !== this.props.message
    if (row && isHeld && hasChanged) row.style.height = `${row.getBoundingClientRect().height}px`
    if (row && !isHeld && this.props.isHeld) row.style.height = ''
    return hasChanged || t !== this.props.t || me?.name !== this.props.me?.name
  }

  override render(): ComponentChildren {
    const { message, t, own, isPlain, me } = this.props
    const isMention = me && mentions(message, me, t)
    const kinds = [
      'said',
      message.deleted && 'is-deleted',
      message.event && 'is-announcement',
      isMention && 'is-mention',
    ]
    return (
      <article ref={this.element} class={kinds.filter(Boolean).join(' ')} data-seq={message.seq}>
        {message.event && <b class="announcement-label">{t.roomEvent.announcement}</b>}
        <Line message={message} t={t} own={own} isPlain={isPlain ?? !!message.event} />
      </article>
    )
  }
}

// Line has the writer and the text. A badge and a staff name have a background, which no name or text can draw.
export function Line({ message, t, own, isPlain, isWhole }: Props) {
  const extensions = useUi().extensions.value
  const { host, emotes } = extensions
  const role = staffRole(message, host)
  const renderer = rendererOf(message, extensions)
  const { level } = message
  const kind = role ? `name name-${role}` : `name tone-${colourOf(message.from.id)}`
  const name = writerOf(message, t, own)
  const text = isWhole ? summaryOf(message, t) : cut(summaryOf(message, t), longestText, '…')
  // A backend's gift can quote a viewer, whose links must not become the site's.
  const hasLinks = !!role && !isBackendEvent(message)
  const plain = <bdi class="text">{hasLinks ? withLinks(text, emotes) : withEmotes(text, emotes)}</bdi>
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
        <b class={kind}>
          <bdi>{name}</bdi>
        </b>
      ) : (
        <button type="button" class={kind} tabIndex={-1}>
          <bdi>{name}</bdi>
        </button>
      )}
      {isForwarded(message) && <span class="hint">{t.forwarded} </span>}
      {renderer ? (
        <Rendered message={message} renderer={renderer}>
          {plain}
        </Rendered>
      ) : (
        plain
      )}
    </>
  )
}

// The pattern leaves out the marks that end a sentence. The library that finds all kinds of links would add 10 kB.
const address = /(https?:\/\/\S*[^\s.,:;!?)])/

// withLinks is for the staff alone, since links are most of the spam in a public chat.
function withLinks(text: string, emotes: Record<string, string> | undefined): ComponentChildren[] {
  return text.split(address).map((part, i) => {
    const href = i % 2 === 1 && safeAddress(part)
    if (!href) return withEmotes(part, emotes)
    return (
      <a href={href} title={href} dir="ltr" target="_blank" rel="noopener noreferrer">
        {part}
      </a>
    )
  })
}
