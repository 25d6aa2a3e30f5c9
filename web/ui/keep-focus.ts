import { focusedNear } from './focus'

const isUsable = (element: Element) => element.getClientRects().length > 0 && !element.matches(':disabled')

// keepFocus moves the focus to the nearest remaining ancestor when the focused element is removed, hidden or disabled.
// The browser would drop it to the body, where no key listener of the frame gets a key. It returns a function that stops.
export function keepFocus(frame: HTMLElement, mayFocus: () => boolean): () => void {
  let trail: HTMLElement[] = []
  const note = (event: Event) => {
    const path = event.composedPath().filter(node => node instanceof HTMLElement)
    const layer = path.findIndex(element => frame.contains(element) && element.matches('dialog, [role=dialog]'))
    trail = layer < 0 ? path : [...path.slice(0, layer + 1), ...trail] // a dialog leads back to its opener
  }
  const restore = () => {
    const [last] = trail
    const isElsewhere = document.activeElement !== document.body && focusedNear(frame) !== last
    if (!last || isElsewhere || !document.hasFocus() || !mayFocus() || isUsable(last)) return
    const heir = trail.find(element => frame.contains(element) && isUsable(element))
    if (heir && heir.tabIndex < 0) heir.tabIndex = -1
    heir?.focus({ preventScroll: true })
  }
  // Waiting for the next frame lets a component choose a better place first.
  const changes = new MutationObserver(() => requestAnimationFrame(restore))
  changes.observe(frame, { subtree: true, childList: true, attributes: true })
  frame.addEventListener('focusin', note)
  return () => {
    changes.disconnect()
    frame.removeEventListener('focusin', note)
  }
}
