const isUsable = (element: Element) => element.getClientRects().length > 0 && !element.matches(':disabled')

// keepFocus moves the focus to the nearest remaining ancestor when the focused element is removed, hidden or disabled.
// The browser would drop it to the body, where no key listener of the page gets a key.
export function keepFocus(): void {
  let trail: HTMLElement[] = []
  addEventListener('focusin', event => {
    const path = event.composedPath().filter(node => node instanceof HTMLElement)
    const layer = path.findIndex(element => element.role === 'dialog' || element.localName === 'dialog')
    trail = layer < 0 ? path : [...path.slice(0, layer + 1), ...trail] // a dialog leads back to its opener
  })
  const restore = () => {
    if (!document.hasFocus() || !trail[0] || isUsable(trail[0])) return
    const heir = trail.find(isUsable)
    if (heir && heir.tabIndex < 0) heir.tabIndex = -1
    heir?.focus({ preventScroll: true })
  }
  // Waiting for the next frame lets a component choose a better place first.
  new MutationObserver(() => requestAnimationFrame(restore)).observe(document, {
    subtree: true,
    childList: true,
    attributes: true,
  })
}
