// The app's nodes in the screens. They are ordinary children of the host element, so they keep the app's context and style sheets.
import { Component, createElement, useSyncExternalStore, type ReactNode } from 'react'
import type { Slot } from '../embedding.js'
import type { Chat, Message, Room } from '../index.js'
import { useSnapshot } from './snapshot.js'

/** MessageRenderer draws the inside of a bubble, and may use hooks. If it returns null or throws, the message shows as text. */
export type MessageRenderer = (props: { message: Message }) => ReactNode

export type RoomNode = ReactNode | ((room: Room) => ReactNode)

/** Contents has the app's nodes by the names of their slots, and its renderers by message type. */
export interface Contents {
  nodes: Record<string, RoomNode>
  renderers: Record<string, MessageRenderer>
}

/** SlotStore passes the slots of the screens to React, which then fills them before the browser paints. */
export class SlotStore {
  #slots: readonly Slot[] = []
  #changed: (() => void) | undefined

  readonly read = (): readonly Slot[] => this.#slots

  readonly write = (slots: readonly Slot[]): void => {
    this.#slots = slots
    this.#changed?.()
  }

  readonly subscribe = (changed: () => void): (() => void) => {
    this.#changed = changed
    return () => {
      this.#changed = undefined
    }
  }
}

/** Slots renders one child for each slot that the screens show now. */
export function Slots({ chat, store, contents }: { chat: Chat; store: SlotStore; contents: Contents }): ReactNode {
  return useSyncExternalStore(store.subscribe, store.read, store.read).map(({ name, room, message }) => {
    if (message) {
      const render = contents.renderers[message.type]
      const drawn = render && createElement(DrawnMessage, { name, message, render })
      return createElement(MessageBoundary, { key: name, message }, drawn)
    }
    const node = contents.nodes[name]
    const content =
      typeof node === 'function' ? room && createElement(DrawnRoom, { room: chat.room(room), render: node }) : node
    return createElement('div', { key: `${name} ${room ?? ''}`, slot: name }, content)
  })
}

function DrawnRoom({ room, render }: { room: Room; render: (room: Room) => ReactNode }): ReactNode {
  return render(useSnapshot(room))
}

/** DrawnMessage calls the renderer itself. As a component, an inline function would lose its state in each render of the app. */
function DrawnMessage({
  name,
  message,
  render,
}: {
  name: string
  message: Message
  render: MessageRenderer
}): ReactNode {
  const node = render({ message })
  return node === null || node === undefined || node === false ? null : createElement('div', { slot: name }, node)
}

interface BoundaryProps {
  message: Message
  children?: ReactNode
}

interface BoundaryState {
  message?: Message
  hasFailed: boolean
}

/** MessageBoundary keeps the data of one message from breaking the app. It tries again after a change of the message. */
class MessageBoundary extends Component<BoundaryProps, BoundaryState> {
  override state: BoundaryState = { hasFailed: false }

  static getDerivedStateFromProps({ message }: BoundaryProps, state: BoundaryState): BoundaryState | null {
    return message === state.message ? null : { message, hasFailed: false }
  }

  static getDerivedStateFromError(): BoundaryState {
    return { hasFailed: true }
  }

  override render(): ReactNode {
    return this.state.hasFailed ? null : this.props.children
  }
}
