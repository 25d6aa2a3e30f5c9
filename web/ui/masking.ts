// Notifies the writer when the namespace's filter has masked a message. The broker marks that only by the "*" in the stored text.
import type { Feed } from '@madang/chat'
import { useLayoutEffect, useRef } from 'preact/hooks'
import { textOf } from './content'
import { useUi } from './context'

const mostWatched = 20

const starsIn = (text: string) => text.split('*').length - 1

function isMasked(sent: string, stored: string): boolean {
  return starsIn(stored) > starsIn(sent) && stored.replaceAll('*', '').length < sent.replaceAll('*', '').length
}

// useMaskNotice returns a function to call with the key and the text of each message that was sent or edited.
export function useMaskNotice(view: Feed): (key: string, text: string) => void {
  const { overlay, texts } = useUi()
  const watched = useRef<{ key: string; text: string }[]>([])
  useLayoutEffect(() => view.on('change', () => {
    const masked = watched.current.filter(({ key, text }) => {
      const stored = view.messages.findLast(message => message.key === key)
      return stored?.status === 'sent' && isMasked(text, textOf(stored, texts.value))
    })
    if (!masked.length) return
    watched.current = watched.current.filter(sent => !masked.includes(sent))
    overlay.toast(() => texts.value.masked)
  }), [view])
  return (key, text) => {
    watched.current = [...watched.current.filter(sent => sent.key !== key), { key, text }].slice(-mostWatched)
  }
}
