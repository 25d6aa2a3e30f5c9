import { useRef } from 'preact/hooks'
import { targetIn } from './focus'

// useRightClick returns the listeners of an element that has a menu. Links, media, fields and a selection keep the browser's menu.
export function useRightClick(show: ((element: Element) => void) | undefined) {
  const isForBrowser = useRef(false)
  return {
    // macOS selects the word under the pointer before it opens a menu. A finger has the long press.
    onPointerDown: ({ pointerType }: PointerEvent) => {
      isForBrowser.current = pointerType === 'touch' || Boolean(getSelection()?.toString())
    },
    onContextMenu: (event: MouseEvent) => {
      if (!show || isForBrowser.current || event.shiftKey) return
      if (targetIn(event).closest('a, img, video, audio, input:not([type=range]), textarea, slot')) return
      event.preventDefault()
      show(event.currentTarget as Element)
    },
  }
}
