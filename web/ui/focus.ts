// focusedNear returns the focused element in the tree of a node. document.activeElement does not look into a shadow tree.
export function focusedNear(node: Node | null): Element | null {
  return (node?.getRootNode() as Partial<DocumentOrShadowRoot> | undefined)?.activeElement ?? null
}

// hasTouch is true on a device whose keyboard comes onto the screen when a field gets the focus.
export const hasTouch = matchMedia('(pointer: coarse)').matches
