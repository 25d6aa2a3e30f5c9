// One press of Escape ends one thing: a conversion, a menu, an edit, a panel, or a dialog of the embedding page.

// isComposing reports whether an input method has handled a key. After compositionend, only the old keyCode shows that.
// eslint-disable-next-line @typescript-eslint/no-deprecated
export const isComposing = (event: KeyboardEvent): boolean => event.isComposing || event.keyCode === 229

// takeEscape reports whether the key is an Escape for the caller. Neither the browser nor an outer part gets it then.
export function takeEscape(event: KeyboardEvent): boolean {
  if (event.key !== 'Escape' || isComposing(event)) return false
  event.preventDefault()
  event.stopPropagation()
  return true
}
