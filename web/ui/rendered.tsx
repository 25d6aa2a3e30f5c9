import type { Message } from '@madang/chat'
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
    const draw = async () => {
      const drawing = await renderer(plainOf(message))
      return drawing && (drawing instanceof Node ? drawing : (await import('./card')).drawCard(drawing))
    }
    void draw()
      .catch(console.error)
      .then(drawn => {
        if (isCurrent) setNode(drawn ?? null)
      })
    return () => {
      isCurrent = false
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
