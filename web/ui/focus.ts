// focusedNear returns the focused element in the tree of a node. document.activeElement does not look into a shadow tree.
export function focusedNear(node: Node | null): Element | null {
  return (node?.getRootNode() as Partial<DocumentOrShadowRoot> | undefined)?.activeElement ?? null
}

// targetIn returns the target of an event in the tree of its listener. For a node of the embedding page that is the slot.
export function targetIn(event: Event): Element {
  const root = (event.currentTarget as Node).getRootNode()
  return event.composedPath().find(node => (node as Node).getRootNode() === root) as Element
}

// hasTouch is true on a device whose keyboard comes onto the screen when a field gets the focus.
export const hasTouch = matchMedia('(pointer: coarse)').matches
