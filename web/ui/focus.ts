// focusedNear returns the focused element in the tree of a node. document.activeElement does not look into a shadow tree.
export function focusedNear(node: Node | null): Element | null {
  return (node?.getRootNode() as Partial<DocumentOrShadowRoot> | undefined)?.activeElement ?? null
}

// targetIn returns the target of an event in the tree of its listener. For a node of the embedding page that is the slot.
export function targetIn(event: Event): Element {
  const root = (event.currentTarget as Node).getRootNode()
  return event.composedPath().find(node => (node as Node).getRootNode() === root) as Element
}

// arrowStep returns -1 for the up arrow and 1 for the down arrow, unless the key is a shortcut or belongs to a control.
export function arrowStep(event: KeyboardEvent): number | undefined {
  const isShortcut = event.altKey || event.ctrlKey || event.metaKey || event.shiftKey
  if (isShortcut || event.defaultPrevented || targetIn(event).closest('input, textarea, select, slot, [controls], [contenteditable]')) return undefined
  return { ArrowUp: -1, ArrowDown: 1 }[event.key]
}

// hasTouch is true on a device whose keyboard comes onto the screen when a field gets the focus.
export const hasTouch = matchMedia('(pointer: coarse)').matches
