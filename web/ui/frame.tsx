// The box around all shared parts. It passes their state to them, is the container of their layout, and draws the overlay.
import type { Chat } from '@madang/chat'
import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import { UiContext, useOverlay, useTexts, type Ui } from './context'
import { takeEscape } from './escape'
import { IconButton } from './icons'
import { keepFocus } from './keep-focus'
import { useChanges } from './live'
import type { Dialog, Toast } from './overlay'
import { PopupLayer } from './popup'
import { directionOf } from './texts/own'

// Frame fills its parent. It takes the focus at a click on its background, so that its key listeners get the next keys.
export function Frame({ ui, chat, children }: { ui: Ui; chat: Chat | null; children: ComponentChildren }) {
  const { code } = ui.texts.value
  const popup = ui.overlay.popup.value
  const dialogs = ui.overlay.dialogs.value
  useLayoutEffect(() => ui.overlay.frame.current ? keepFocus(ui.overlay.frame.current, ui.place.mayFocus) : undefined, [ui])
  const guard = (event: DragEvent) => { // the browser would leave the chat for a file that nothing takes
    if (event.defaultPrevented || !event.dataTransfer?.types.includes('Files')) return
    event.preventDefault()
    event.dataTransfer.dropEffect = 'none'
  }
  return (
    <UiContext.Provider value={ui}>
      <div class="frame" ref={ui.overlay.frame} lang={code} dir={directionOf(code)} tabIndex={-1} onDragOver={guard} onDrop={guard}>
        <div class="frame-content" inert={dialogs.length > 0}>{ui.shown.value && children}</div>
        {dialogs.map(dialog => <DialogLayer key={dialog} {...dialog} isCovered={dialog !== dialogs.at(-1)} />)}
        {popup && <PopupLayer key={popup} {...popup} />}
        <Toasts chat={chat} />
      </div>
    </UiContext.Provider>
  )
}

// DialogLayer does not use showModal, which would block the whole page around an embedded frame.
function DialogLayer({ label, opener, content, close, isCovered }: Dialog & { isCovered: boolean }) {
  const ref = useRef<HTMLDialogElement>(null)
  useLayoutEffect(() => {
    ref.current?.show()
    return () => {
      queueMicrotask(() => { if (opener instanceof HTMLElement) opener.focus() }) // it is inert until this render ends
    }
  }, [])
  const holdFocus = (event: MouseEvent) => { if (event.target === event.currentTarget) event.preventDefault() }
  return (
    <div class="backdrop" inert={isCovered} onMouseDown={holdFocus}>
      <dialog ref={ref} aria-label={label} tabIndex={-1} onKeyDown={event => { if (takeEscape(event)) close() }}>
        {content(close)}
      </dialog>
    </div>
  )
}

function Toasts({ chat }: { chat: Chat | null }) {
  useChanges(chat)
  const t = useTexts()
  const overlay = useOverlay()
  const run = (toast: Toast) => {
    overlay.dismiss(toast)
    toast.action?.run()
  }
  return (
    <div class="toasts" role="status">
      {overlay.toasts.value.map(toast => (
        <div class="toast" key={toast}>
          <span>{toast.text()}</span>
          {toast.action && <button type="button" class="link" onClick={() => { run(toast) }}>{toast.action.label}</button>}
          <IconButton icon="close" label={t.close} onClick={() => { overlay.dismiss(toast) }} />
        </div>
      ))}
    </div>
  )
}
