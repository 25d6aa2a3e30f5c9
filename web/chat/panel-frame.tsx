// The types and the frame that all side panels share.
import type { Chat, Room } from '@madang/chat'
import type { Signal } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import { takeEscape } from '../ui/escape'
import { focusedNear } from '../ui/focus'
import { IconButton } from '../ui/icons'
import { useApp, useTexts } from './context'

export type Panel =
  | { kind: 'details' | 'settings' | 'bans' | 'mutes' | 'invited' | 'threads' | 'files' | 'search' }
  | { kind: 'thread'; seq: number; answer?: number } // the thread opens at this answer

export interface PanelProps {
  chat: Chat
  room: Room
  panel: Signal<Panel | null>
}

interface FrameProps {
  title: string
  panel: Signal<Panel | null>
  parent?: Panel
  class?: string
  children: ComponentChildren
}

// PanelFrame has the title of a panel. Its back button leads to the parent.
export function PanelFrame({ title, panel, parent, class: kind = '', children }: FrameProps) {
  const t = useTexts()
  const { ui } = useApp()
  const ref = useRef<HTMLElement>(null)
  useLayoutEffect(() => {
    if (!ref.current?.contains(focusedNear(ref.current))) ui.offerFocus(ref.current)
  }, [])
  const close = () => {
    panel.value = null
  }
  const press = (event: KeyboardEvent) => {
    if (takeEscape(event)) close()
  }
  return (
    <section ref={ref} class={`details ${kind}`} aria-label={title} tabIndex={-1} onKeyDown={press}>
      <header class="bar">
        {parent && (
          <IconButton
            icon="back"
            label={t.panelBack}
            onClick={() => {
              panel.value = parent
            }}
          />
        )}
        <h1>{title}</h1>
        <IconButton icon="close" label={t.close} onClick={close} />
      </header>
      {children}
    </section>
  )
}
