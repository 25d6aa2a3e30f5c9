import { useLayoutEffect } from 'preact/hooks'
import { useOverlay } from './context'

// stylesHook returns a hook that adds the styles of a lazily loaded part. A constructed sheet works in the page and in a
// shadow tree, under any content policy.
export function stylesHook(styles: string): () => void {
  const sheet = new CSSStyleSheet()
  sheet.replaceSync(styles)
  return function useStyles() {
    const { frame } = useOverlay()
    useLayoutEffect(() => {
      const root = frame.current?.getRootNode() as DocumentOrShadowRoot | undefined
      if (root && !root.adoptedStyleSheets.includes(sheet))
        root.adoptedStyleSheets = [...root.adoptedStyleSheets, sheet]
    }, [])
  }
}
