// Places that the embedding page can fill with its own nodes.
import type { Message } from '@madang/chat'
import type { Slot as Place } from '@madang/chat/element'
import type { ComponentChildren } from 'preact'
import { useId, useLayoutEffect } from 'preact/hooks'
import { useApp } from './context'

type Props = Place & { children?: ComponentChildren }

function ListedSlot({ name, room, message, children }: Props) {
  const { host } = useApp()
  useLayoutEffect(() => host.show({ name, room, message }), [name, room, message])
  return <slot name={name}>{children}</slot>
}

// Slot shows the host's node of this name, or else its children.
export function Slot(props: Props) {
  return useApp().host.fills(props.name) ? <ListedSlot {...props} /> : <>{props.children}</>
}

// MessageSlot has a name of its own, because the timeline and a thread can show the same message.
export function MessageSlot({ message, children }: { message: Message; children: ComponentChildren }) {
  return (
    <ListedSlot name={`message-${useId()}`} message={message}>
      {children}
    </ListedSlot>
  )
}
