// Gives a textarea the height of its text.
import type { RefObject } from 'preact'
import { useLayoutEffect } from 'preact/hooks'

export function fitHeight(field: HTMLTextAreaElement): void {
  // The form keeps its height meanwhile. Otherwise the feed above it would grow, and the browser would clamp its scroll position.
  const { form } = field
  form?.style.setProperty('min-height', `${form.offsetHeight}px`)
  field.style.height = 'auto'
  // WebKit lays out a hidden frame without a width, so every letter would take a line.
  if (field.offsetWidth && innerWidth) field.style.height = `${field.scrollHeight + 2}px`
  form?.style.removeProperty('min-height')
}

// useFittedHeight measures the field again when it appears or its width changes.
export function useFittedHeight(ref: RefObject<HTMLTextAreaElement | null>): void {
  useLayoutEffect(() => {
    const field = ref.current
    if (!field) return undefined
    let width = 0
    const observer = new ResizeObserver(() => {
      if (field.offsetWidth === width) return
      width = field.offsetWidth
      // A resize inside this callback would raise an error event in the page.
      requestAnimationFrame(() => {
        fitHeight(field)
      })
    })
    observer.observe(field)
    return () => {
      observer.disconnect()
    }
  }, [])
}
