// The open room is in the address after #, so that links, reloads and the browser's back button work.
import { signal } from '@preact/signals'

const read = () => decodeURIComponent(location.hash.slice(1))

export const openRoom = signal(read())
export const linkTo = (room: string): string => `#${encodeURIComponent(room)}`

export function go(room: string): void { location.hash = linkTo(room) }

// target is the message to show in the open room, set by search results, pins and quotes.
export const target = signal<{ room: string; seq: number } | null>(null)

export function goToMessage(room: string, seq: number): void {
  target.value = { room, seq }
  go(room)
}

window.addEventListener('hashchange', () => { openRoom.value = read() })
