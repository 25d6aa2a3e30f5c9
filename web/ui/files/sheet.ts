// The styles of the parts that load later. A constructed sheet works in the page and in a shadow tree, under any content policy.
import { useLayoutEffect } from 'preact/hooks'
import { useOverlay } from '../context'
import styles from '../styles/files-later.css?inline'

const sheet = new CSSStyleSheet()
sheet.replaceSync(styles)

export function useFileStyles(): void {
  const { frame } = useOverlay()
  useLayoutEffect(() => {
    const root = frame.current?.getRootNode() as DocumentOrShadowRoot | undefined
    if (root && !root.adoptedStyleSheets.includes(sheet)) root.adoptedStyleSheets = [...root.adoptedStyleSheets, sheet]
  }, [])
}
