// The keys that work anywhere in the app.
import type { Chat } from '@madang/chat'
import { isFolded, sectionsOf } from '@madang/chat/display'
import { isComposing } from '../ui/escape'
import type { AppState } from './context'

function isTypingOutsideField({ key, target, ctrlKey, metaKey, altKey }: KeyboardEvent): boolean {
  return key.length === 1 && key !== ' ' && !ctrlKey && !metaKey && !altKey
    && !(target as Element).closest('input, textarea, select, [contenteditable], .popup, dialog')
}

// A keyboard without Latin letters has the shortcut at the place of K.
function isSearchKey({ key, code, ctrlKey, metaKey, altKey, shiftKey }: KeyboardEvent): boolean {
  const isK = /^[a-z]$/i.test(key) ? key.toLowerCase() === 'k' : code === 'KeyK'
  const hasModifier = navigator.userAgent.includes('Mac') ? metaKey : ctrlKey // On a Mac, Ctrl+K deletes the rest of a line.
  return isK && hasModifier && !altKey && !shiftKey
}

// focusSearch first closes the room in a narrow frame, which hides the list behind it.
function focusSearch(field: HTMLInputElement, route: AppState['route']): void {
  const focus = () => {
    if (!field.offsetWidth) return
    sizes.disconnect()
    field.focus()
    field.select()
  }
  const sizes = new ResizeObserver(focus)
  sizes.observe(field)
  if (field.offsetWidth) focus()
  else route.go('')
}

// walkResults moves through the results of the search with the arrows. Enter in the field opens the first one.
function walkResults(event: KeyboardEvent, field: HTMLElement): void {
  const stops = [field, ...field.closest('.rooms')?.querySelectorAll<HTMLElement>('.result .room-row') ?? []]
  const index = stops.indexOf(event.target as HTMLElement)
  const next = { ArrowUp: stops[index - 1], ArrowDown: stops[index + 1], Enter: index === 0 && stops[1] }[event.key]
  if (index < 0 || !next || event.altKey || isComposing(event)) return
  event.preventDefault()
  if (event.key === 'Enter') next.click()
  else next.focus()
}

// listenToKeys sends typed letters to the composer, searches at Ctrl+K, and changes the room at Alt with an arrow. It returns a function that stops.
export function listenToKeys({ keys, route, ui }: AppState, chat: Chat): () => void {
  const press = (event: Event) => {
    if (!(event instanceof KeyboardEvent)) return // autofill sends a keydown without a key
    if (isTypingOutsideField(event)) ui.overlay.frame.current?.querySelector<HTMLElement>('.compose textarea')?.focus()
    const search = ui.overlay.frame.current?.querySelector<HTMLInputElement>('.rooms .search-field input')
    if (search) walkResults(event, search)
    if (search && isSearchKey(event) && ui.overlay.dialogs.value.length === 0) {
      event.preventDefault()
      ui.overlay.closePopup()
      focusSearch(search, route)
    }
    const by = { ArrowUp: -1, ArrowDown: 1 }[event.key]
    if (!by || !event.altKey || route.onlyRoom.value) return
    const rooms = sectionsOf(chat.rooms).active.flatMap(({ room, children }) => (
      [room, ...children.filter(child => !isFolded(chat, room.id) || child.id === route.openRoom.value)]
    ))
    if (!rooms.length) return
    event.preventDefault()
    const index = rooms.findIndex(room => room.id === route.openRoom.value)
    route.go(rooms[(index + by + rooms.length) % rooms.length]?.id ?? '')
  }
  keys.addEventListener('keydown', press)
  return () => { keys.removeEventListener('keydown', press) }
}
