import type { Message } from '@madang/chat'
import { keepTrying, loadPart } from '@madang/chat/parts'
import type { ComponentChildren } from 'preact'
import { useCallback, useLayoutEffect, useState } from 'preact/hooks'
import { plainOf, type Extensions } from './extensions'

interface Props {
  message: Message
  renderer: NonNullable<Extensions['renderers']>[string]
  children: ComponentChildren
}

// Rendered shows what an app draws for a message. Until then, and if the app fails, it shows its children.
export function Rendered({ message, renderer, children }: Props) {
  const [node, setNode] = useState<Node | null>()
  useLayoutEffect(() => {
    let isCurrent = true
    let stopLoading: (() => void) | undefined
    const draw = async () => {
      const drawing = await renderer(plainOf(message))
      if (!drawing || drawing instanceof Node) return drawing
      const { drawCard } = await new Promise<typeof import('./card')>(resolve => {
        if (isCurrent) stopLoading = keepTrying(() => loadPart(() => import('./card'), 'drawCard'), resolve)
      })
      return drawCard(drawing)
    }
    void draw()
      .catch(console.error)
      .then(drawn => {
        if (isCurrent) setNode(drawn ?? null)
      })
    return () => {
      isCurrent = false
      stopLoading?.()
    }
  }, [message.data, message.seq, renderer])
  const attach = useCallback(
    (box: HTMLElement | null) => {
      if (node) box?.replaceChildren(node)
    },
    [node],
  )
  return node ? <div key="own" ref={attach} /> : <>{children}</>
}
