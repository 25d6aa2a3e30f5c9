// The keys that work anywhere in the app.
import type { Chat } from '@madang/chat'
import type { AppState } from './context'
import { sectionsOf } from './sections'

function isTypingOutsideField({ key, target, ctrlKey, metaKey, altKey }: KeyboardEvent): boolean {
  return key.length === 1 && key !== ' ' && !ctrlKey && !metaKey && !altKey
    && !(target as Element).closest('input, textarea, select, [contenteditable], .popup, dialog')
}

// listenToKeys sends typed letters to the composer, and changes the room at Alt with an arrow. It returns a function that stops.
export function listenToKeys({ keys, route, ui }: AppState, chat: Chat): () => void {
  const press = (event: Event) => {
    if (!(event instanceof KeyboardEvent)) return // autofill sends a keydown without a key
    if (isTypingOutsideField(event)) ui.overlay.frame.current?.querySelector<HTMLElement>('.compose textarea')?.focus()
    const by = { ArrowUp: -1, ArrowDown: 1 }[event.key]
    if (!by || !event.altKey || route.onlyRoom.value) return
    const rooms = sectionsOf(chat).active
    if (!rooms.length) return
    event.preventDefault()
    const index = rooms.findIndex(room => room.id === route.openRoom.value)
    route.go(rooms[(index + by + rooms.length) % rooms.length]?.id ?? '')
  }
  keys.addEventListener('keydown', press)
  return () => { keys.removeEventListener('keydown', press) }
}
