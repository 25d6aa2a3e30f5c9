// Decides whether a person can see an element. The embedding page can hide, fade, clip or cover it.

const leastOpacity = 0.1
const columns = [0.5, 0.2, 0.8] // These shares of the width are tested, so a small button above a row does not hide it.

// pathOf returns an element and the elements that draw it, through slots and shadow trees.
function pathOf(element: Element | null | undefined): Element[] {
  if (!element) return []
  return [
    element,
    ...pathOf(element.assignedSlot ?? element.parentElement ?? (element.parentNode as ShadowRoot | null)?.host),
  ]
}

// isFaded reports whether styles make an element invisible, although it keeps its place.
export function isFaded(element: Element): boolean {
  const opacity = pathOf(element).reduce((product, box) => product * Number(getComputedStyle(box).opacity), 1)
  return opacity < leastOpacity || getComputedStyle(element).visibility !== 'visible'
}

// isEndUncovered reports whether the last pixels of an element's height show in the window, and nothing lies above them.
export function isEndUncovered(element: Element, pixels: number): boolean {
  const root = element.getRootNode() as Document | ShadowRoot
  const { left, width, bottom, height } = element.getBoundingClientRect()
  const isHit = (y: number) =>
    columns.some(share => pathOf(root.elementFromPoint(left + share * width, y)).includes(element))
  return [bottom - 1, bottom - Math.min(pixels, height / 2)].some(y => y >= 0 && isHit(y))
}
