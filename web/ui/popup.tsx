// A small menu beside the button that has opened it. It stays inside the frame.
import { useLayoutEffect, useRef } from 'preact/hooks'
import { useOverlay } from './context'
import { takeEscape } from './escape'
import { focusedNear } from './focus'
import type { Popup } from './overlay'

const margin = 8 // pixels to the edge of the frame
const gap = 4    // pixels to the button

// Safari 16 has no popovers. There a popup is a plain child of the frame, which it never leaves anyway.
const hasPopovers = 'popover' in HTMLElement.prototype

// walk moves the focus between the buttons of a menu with the arrow keys. Rows of a grid lie at different heights.
function walk(event: KeyboardEvent): void {
  const menu = event.currentTarget as HTMLElement
  const all = [...menu.querySelectorAll<HTMLElement>('button, input, select')]
  const now = all.indexOf(event.target as HTMLElement)
  if (event.target instanceof HTMLInputElement && event.key !== 'ArrowDown') return
  if (now < 0) return // a list scrolls with these keys
  const x = all[now]?.offsetLeft ?? 0
  const y = all[now]?.offsetTop ?? 0
  const next = {
    ArrowRight: () => all[now + 1],
    ArrowLeft: () => all[now - 1],
    ArrowDown: () => all.find((e, i) => i > now && e.offsetTop > y && e.offsetLeft >= x) ?? all[now + 1],
    ArrowUp: () => all.findLast((e, i) => i < now && e.offsetTop < y && e.offsetLeft <= x) ?? all[now - 1],
  }[event.key]
  if (!next) return
  event.preventDefault()
  next()?.focus()
}

function place(box: HTMLElement, anchor: DOMRect, frame: DOMRect): void {
  box.style.maxWidth = `${frame.width - 2 * margin}px`
  box.style.maxHeight = `${frame.height - 2 * margin}px`
  const { width, height } = box.getBoundingClientRect()
  const fitsBelow = anchor.bottom + gap + height < Math.min(frame.bottom, innerHeight)
  const top = fitsBelow ? anchor.bottom + gap : anchor.top - gap - height
  const isInLeftHalf = anchor.left + anchor.right < frame.left + frame.right
  const left = isInLeftHalf ? anchor.left : anchor.right - width // it opens towards the middle
  const origin = hasPopovers ? { left: 0, top: 0 } : frame
  box.style.left = `${Math.max(frame.left + margin, Math.min(left, frame.right - margin - width)) - origin.left}px`
  box.style.top = `${Math.max(frame.top + margin, Math.min(top, frame.bottom - margin - height)) - origin.top}px`
}

export function PopupLayer({ anchor, label, content, isHeld }: Popup) {
  const { frame, closePopup } = useOverlay()
  const ref = useRef<HTMLDivElement>(null)
  useLayoutEffect(() => {
    const box = ref.current
    if (!box) return
    let around = anchor.getBoundingClientRect()
    const follow = () => {
      if (anchor.isConnected) around = anchor.getBoundingClientRect()
      if (frame.current) place(box, around, frame.current.getBoundingClientRect())
    }
    if (hasPopovers) box.showPopover()
    follow()
    const first = isHeld ? null : box.querySelector<HTMLElement>('input, button, [tabindex]')
    const focused = first ?? box // a ring around a button would look like a choice to a user who holds a finger down
    focused.focus()
    const resizes = new ResizeObserver(follow) // the content may load later
    resizes.observe(box)
    const stop = new AbortController()
    for (const type of ['scroll', 'resize']) window.addEventListener(type, follow, { capture: true, signal: stop.signal })
    // Each popup closes itself, because iOS before 18.3 ignores a tap outside a popover (https://webkit.org/b/267688).
    const dismiss = (event: Event) => {
      if (event instanceof KeyboardEvent ? takeEscape(event) : !event.composedPath().includes(box)) closePopup()
    }
    for (const type of ['pointerdown', 'keydown']) window.addEventListener(type, dismiss, { signal: stop.signal })
    frame.current?.addEventListener('keydown', dismiss, { capture: true, signal: stop.signal })
    return () => {
      resizes.disconnect()
      stop.abort()
      if (anchor instanceof HTMLElement && box.contains(focusedNear(box))) anchor.focus()
    }
  }, [anchor, label])
  // The browser would close an "auto" popover when the finger lifts, so a held one is "manual".
  return (
    <div
      ref={ref} {...hasPopovers && { popover: isHeld ? 'manual' : 'auto' }}
      class="popup" role="dialog" tabIndex={-1} aria-label={label} onKeyDown={walk}
      onToggle={event => { if (event.newState === 'closed') closePopup() }}
    >
      {content()}
    </div>
  )
}
